#include "query/browse/languages.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/browse/generated.h"
#include "query/files/attributes.h"
#include "query/files/tree.h"

namespace quorate::query {
namespace {

// Names, ids and colours are those of GitHub's Linguist 7.22 (MIT licence), by which GitLab knows the languages.
constexpr std::array kLanguages = {
    Language{"Ada", 11, "#02f88c", ".adb .ads"},
    Language{"Assembly", 24, "#6E4C13", ".asm .s .nasm"},
    Language{"Astro", 578209015, "#ff5a03", ".astro"},
    Language{"Awk", 28, "#c30e9b", ".awk"},
    Language{"Batchfile", 29, "#C1F12E", ".bat .cmd"},
    Language{"C", 41, "#555555", ".c .h"},
    Language{"C#", 42, "#178600", ".cs .csx"},
    Language{"C++", 43, "#f34b7d", ".cc .cpp .cxx .c++ .hh .hpp .hxx .ipp .inl .ino"},
    Language{"CMake", 47, "#DA3434", ".cmake cmakelists.txt"},
    Language{"COBOL", 48, "", ".cob .cbl"},
    Language{"CSS", 50, "#563d7c", ".css"},
    Language{"Clojure", 62, "#db5855", ".clj .cljs .cljc"},
    Language{"CoffeeScript", 63, "#244776", ".coffee"},
    Language{"Common Lisp", 66, "#3fb68b", ".lisp .asd"},
    Language{"Crystal", 72, "#000100", ".cr"},
    Language{"Cuda", 77, "#3A4E3A", ".cu .cuh"},
    Language{"Cython", 79, "#fedf5b", ".pyx .pxd"},
    Language{"D", 80, "#ba595e", ".d"},
    Language{"Dart", 87, "#00B4AB", ".dart"},
    Language{"Dockerfile", 89, "#384d54", ".dockerfile dockerfile containerfile"},
    Language{"Elixir", 100, "#6e4a7e", ".ex .exs"},
    Language{"Elm", 101, "#60B5CC", ".elm"},
    Language{"Emacs Lisp", 102, "#c065db", ".el"},
    Language{"Erlang", 104, "#B83998", ".erl .hrl"},
    Language{"F#", 105, "#b845fc", ".fs .fsi .fsx"},
    Language{"Fortran", 107, "#4d41b1", ".f .for .f77 .f90 .f95"},
    Language{"GDScript", 123, "#355570", ".gd"},
    Language{"GLSL", 124, "#5686a5", ".glsl .vert .frag"},
    Language{"Gherkin", 76, "#5B2063", ".feature"},
    Language{"Go", 132, "#00ADD8", ".go"},
    Language{"Groovy", 142, "#4298b8", ".groovy .gvy jenkinsfile"},
    Language{"HCL", 144, "", ".tf .tfvars .hcl"},
    Language{"HTML", 146, "#e34c26", ".html .htm .xhtml"},
    Language{"Haml", 154, "#ece2a9", ".haml"},
    Language{"Handlebars", 155, "#f7931e", ".hbs .handlebars"},
    Language{"Haskell", 157, "#5e5086", ".hs"},
    Language{"Haxe", 158, "#df7900", ".hx"},
    Language{"Java", 181, "#b07219", ".java"},
    Language{"JavaScript", 183, "#f1e05a", ".js .mjs .cjs .jsx"},
    Language{"Jinja", 147, "#a52a22", ".j2 .jinja .jinja2"},
    Language{"Jsonnet", 664885656, "#0064bd", ".jsonnet .libsonnet"},
    Language{"Julia", 184, "#a270ba", ".jl"},
    Language{"Jupyter Notebook", 185, "#DA5B0B", ".ipynb"},
    Language{"Kotlin", 189, "#A97BFF", ".kt .kts"},
    Language{"Less", 198, "#1d365d", ".less"},
    Language{"Lex", 199, "#DBCA00", ".l .lex"},
    Language{"Lua", 213, "#000080", ".lua"},
    Language{"M4", 215, "", ".m4"},
    Language{"Makefile", 220, "#427819", ".mk .mak makefile gnumakefile makefile.am makefile.in"},
    Language{"Meson", 799141244, "#007800", "meson.build"},
    Language{"Nim", 249, "#ffc200", ".nim"},
    Language{"Nix", 252, "#7e7eff", ".nix"},
    Language{"OCaml", 255, "#3be133", ".ml .mli"},
    Language{"Objective-C", 257, "#438eff", ".m"},
    Language{"Objective-C++", 258, "#6866fb", ".mm"},
    Language{"PHP", 272, "#4F5D95", ".php .phtml"},
    Language{"Pascal", 281, "#E3F171", ".pas .dpr"},
    Language{"Perl", 282, "#0298c3", ".pl .pm .perl"},
    Language{"PowerShell", 293, "#012456", ".ps1 .psm1"},
    Language{"Puppet", 299, "#302B6D", ".pp"},
    Language{"Python", 303, "#3572A5", ".py .pyi .pyw"},
    Language{"QML", 305, "#44a51c", ".qml"},
    Language{"R", 307, "#198CE7", ".r"},
    Language{"Racket", 316, "#3c5caa", ".rkt"},
    Language{"Ruby", 326, "#701516", ".rb .rake .gemspec .ru gemfile rakefile"},
    Language{"Rust", 327, "#dea584", ".rs"},
    Language{"SCSS", 329, "#c6538c", ".scss"},
    Language{"Sass", 340, "#a53b70", ".sass"},
    Language{"Scala", 341, "#c22d40", ".scala .sbt"},
    Language{"Scheme", 343, "#1e4aec", ".scm .ss"},
    Language{"Shell", 346, "#89e051", ".sh .bash .zsh .ksh .bats"},
    Language{"Solidity", 237469032, "#AA6746", ".sol"},
    Language{"Starlark", 960266174, "#76d275", ".bzl .bazel"},
    Language{"Svelte", 928734530, "#ff3e00", ".svelte"},
    Language{"Swift", 362, "#F05138", ".swift"},
    Language{"SystemVerilog", 363, "#DAE1C2", ".sv .svh"},
    Language{"Tcl", 367, "#e4cc98", ".tcl"},
    Language{"TeX", 369, "#3D6117", ".tex .sty"},
    Language{"Twig", 377, "#c1d026", ".twig"},
    Language{"TypeScript", 378, "#3178c6", ".ts .tsx .mts .cts"},
    Language{"VHDL", 385, "#adb2cb", ".vhd .vhdl"},
    Language{"Vala", 386, "#a56de2", ".vala"},
    Language{"Verilog", 387, "#b2b7f8", ".v"},
    Language{"Vim Script", 388, "#199f4b", ".vim"},
    Language{"Visual Basic .NET", 389, "#945db7", ".vb"},
    Language{"Vue", 391, "#41b883", ".vue"},
    Language{"XSLT", 404, "#EB8CEB", ".xsl .xslt"},
    Language{"Yacc", 409, "#4B6C4B", ".y .yy"},
    Language{"Zig", 646424281, "#ec915c", ".zig"},
};

const Language* LanguageOfName(std::string_view file_name) {
  static const auto by_file = [] {
    absl::flat_hash_map<std::string_view, const Language*> map;
    for (const Language& language : kLanguages) {
      for (std::string_view rest = language.files; !rest.empty();) {
        map.emplace(TakeLine(rest, ' '), &language);
      }
    }
    return map;
  }();
  const std::string lower = absl::AsciiStrToLower(std::string(file_name));
  auto found = by_file.find(lower);
  found =
      found != by_file.end()
          ? found
          : by_file.find(std::string_view(lower).substr(std::min(lower.rfind('.'), lower.size())));
  return found == by_file.end() ? nullptr : found->second;
}

// Attributes write a space as a dash.
const Language* LanguageCalled(std::string name) {
  const auto plain = [](std::string text) {
    std::ranges::replace(text, ' ', '-');
    return absl::AsciiStrToLower(text.substr(0, text.find('?')));
  };
  name = plain(std::move(name));
  const auto* const found = std::ranges::find_if(kLanguages, [&](const Language& language) {
    return plain(std::string(language.name)) == name;
  });
  return found == kLanguages.end() ? nullptr : found;
}

bool IsBelowAny(std::string_view path, std::initializer_list<std::string_view> folders) {
  const std::string lower = "/" + absl::AsciiStrToLower(std::string(path));
  return std::ranges::any_of(folders, [&lower](std::string_view folder) {
    return lower.contains(fmt::format("/{}/", folder));
  });
}

// Null: the file does not count.
Result<const Language*> LanguageOf(Attributes& attributes, const Entry& file) {
  const Attributes::Values values = QUORATE_TRY(attributes.FindAll(file.path));
  const auto holds = [&values](std::string_view name, bool guess) {
    const auto found = values.find(name);
    return found == values.end() || found->second.state == Attribute::State::kUnspecified
               ? guess
               : found->second.state != Attribute::State::kUnset && found->second.value != "false";
  };
  const bool is_documentation = IsBelowAny(file.path, {"documentation"}) ||
                                IsBelowAny(file.path.substr(0, file.path.find('/') + 1),
                                           {"doc", "docs", "examples", "samples"});
  if (holds("linguist-vendored",
            IsBelowAny(file.path, {"vendor", "node_modules", "third_party", "third-party",
                                   "3rdparty", "deps", "dist", "testdata"})) ||
      holds("linguist-documentation", is_documentation) ||
      holds("linguist-generated", LooksGenerated(file.path, "")) ||
      !holds("linguist-detectable", true)) {
    return static_cast<const Language*>(nullptr);
  }
  const auto named = values.find("linguist-language");
  const Language* const chosen =
      named == values.end() ? nullptr : LanguageCalled(named->second.value);
  return chosen != nullptr ? chosen : LanguageOfName(file.name());
}

}  // namespace

Result<std::vector<LanguageUse>> CountLanguages(Repo& repo, const ObjectId& tree) {
  Attributes attributes(repo, tree);
  std::map<const Language*, std::uint64_t> bytes;
  QUORATE_TRY(WalkTree(repo, tree, "", [&](const Entry& entry) -> Result<bool> {
    const bool is_file = (entry.mode & git::kTypeMask) == git::kRegularMode;
    if (const Language* const language =
            is_file ? QUORATE_TRY(LanguageOf(attributes, entry)) : nullptr) {
      bytes[language] += QUORATE_TRY(repo.ReadInfo(entry.id)).size;
    }
    return true;
  }));
  std::vector<LanguageUse> uses;
  for (const auto& [language, size] : bytes) {
    if (size > 0) {
      uses.push_back({language, size});
    }
  }
  std::ranges::stable_sort(uses, std::greater(), &LanguageUse::bytes);
  return uses;
}

}  // namespace quorate::query
