apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [zookeeper.yaml]
# Your registry's copy of the image:
# images: [{ name: zoon, newName: registry.example/zoon, newTag: "0.14.0" }]
