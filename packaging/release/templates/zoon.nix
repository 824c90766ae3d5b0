# Nix package: nix-build -E 'with import <nixpkgs> {}; callPackage ./zoon.nix {}'
{ lib, stdenv, fetchurl, autoPatchelfHook }:
let
  files = {
    x86_64-linux = { name = "linux-x64"; sha256 = "{{sha256:linux-x64}}"; };
    aarch64-linux = { name = "linux-arm64"; sha256 = "{{sha256:linux-arm64}}"; };
    x86_64-darwin = { name = "macos-x64"; sha256 = "{{sha256:macos-x64}}"; };
    aarch64-darwin = { name = "macos-arm64"; sha256 = "{{sha256:macos-arm64}}"; };
  };
  file = files.${stdenv.hostPlatform.system} or (throw "zoon has no file for ${stdenv.hostPlatform.system}");
in
stdenv.mkDerivation {
  pname = "zoon";
  version = "{{version}}";
  src = fetchurl {
    url = "{{url}}/zoon-{{version}}-${file.name}.tar.gz";
    inherit (file) sha256;
  };
  sourceRoot = ".";
  nativeBuildInputs = lib.optionals stdenv.hostPlatform.isLinux [ autoPatchelfHook ];
  buildInputs = lib.optionals stdenv.hostPlatform.isLinux [ stdenv.cc.cc.lib ];
  # GNU strip fails on this executable.
  dontStrip = true;
  installPhase = ''
    install -Dm755 zoon $out/bin/zoon
    install -Dm644 zoon.1 $out/share/man/man1/zoon.1
    install -Dm644 NOTICES.txt $out/share/doc/zoon/NOTICES.txt
  '';
  meta = {
    description = "{{description}}";
    homepage = "{{url}}";
    license = lib.licenses.asl20;
    mainProgram = "zoon";
    platforms = builtins.attrNames files;
    sourceProvenance = [ lib.sourceTypes.binaryNativeCode ];
  };
}
