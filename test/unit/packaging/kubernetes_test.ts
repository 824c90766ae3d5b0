/** What `kubectl apply -k` demands of the folders for Kubernetes. */
import { dirname, join, relative } from "node:path";
import { existsSync, globSync, statSync } from "node:fs";
import { expect, test } from "bun:test";

const packaging = join(import.meta.dir, "../../../packaging");
const read = async (file: string) => Bun.YAML.parse(await Bun.file(file).text());

interface Kustomization {
  readonly resources: readonly string[];
  readonly patches?: readonly { readonly path?: string }[];
}

test("each folder names files of its own, and other folders that do not contain it", async () => {
  const files = globSync("**/kustomization.yaml", { cwd: packaging }).map((file) => join(packaging, file));
  expect(files.length).toBe(2);
  for (const file of files) {
    const folder = dirname(file);
    const { resources, patches = [] } = await read(file) as Kustomization;
    for (const name of [...resources, ...patches.flatMap(({ path }) => path ?? [])]) {
      const path = join(folder, name);
      expect(existsSync(path)).toBe(true);
      // kubectl refuses a folder above this one as a circle, and a file outside of it.
      const isOutside = relative(folder, path).startsWith("..");
      expect(isOutside).toBe(statSync(path).isDirectory());
      expect(relative(path, folder)).toStartWith("..");
    }
  }
});

test('the pods meet the "restricted" standard, and can write zoo.cfg under a read-only root', async () => {
  const documents = await read(join(packaging, "kubernetes/zookeeper.yaml")) as unknown[];
  expect(documents.at(-1)).toHaveProperty(
    "spec.template.spec",
    expect.objectContaining({
      securityContext: expect.objectContaining({
        runAsNonRoot: true,
        seccompProfile: { type: "RuntimeDefault" },
      }),
      volumes: [{ name: "conf", emptyDir: {} }],
      containers: [expect.objectContaining({
        securityContext: {
          allowPrivilegeEscalation: false,
          capabilities: { drop: ["ALL"] },
          readOnlyRootFilesystem: true,
        },
        volumeMounts: expect.arrayContaining([{ name: "conf", mountPath: "/conf" }]),
      })],
    }),
  );
});
