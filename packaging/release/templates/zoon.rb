# Homebrew formula. Homebrew takes formulas only from a tap, which may be on this machine:
#
#   brew tap-new --no-git local/zoon
#   cp zoon.rb "$(brew --repository local/zoon)/Formula/"
#   brew install local/zoon/zoon
class Zoon < Formula
  desc "{{description}}"
  homepage "{{url}}"
  version "{{version}}"
  license "Apache-2.0"

  on_macos do
    on_arm do
      url "{{url}}/zoon-{{version}}-macos-arm64.tar.gz"
      sha256 "{{sha256:macos-arm64}}"
    end
    on_intel do
      url "{{url}}/zoon-{{version}}-macos-x64.tar.gz"
      sha256 "{{sha256:macos-x64}}"
    end
  end
  on_linux do
    on_arm do
      url "{{url}}/zoon-{{version}}-linux-arm64.tar.gz"
      sha256 "{{sha256:linux-arm64}}"
    end
    on_intel do
      url "{{url}}/zoon-{{version}}-linux-x64.tar.gz"
      sha256 "{{sha256:linux-x64}}"
    end
  end

  def install
    bin.install "zoon"
    man1.install "zoon.1"
    doc.install "NOTICES.txt", "zoo_sample.cfg"
    generate_completions_from_executable(bin/"zoon", "completion", shells: [:bash, :zsh, :fish])
  end

  test do
    assert_match version.to_s, shell_output("#{bin}/zoon --version")
  end
end
