#include "cluster/disk/node_mark.h"

#include <fmt/format.h>

#include <memory>
#include <sstream>

#include "base/bytes.h"
#include "base/crc32c.h"

namespace quorate::cluster {
namespace {

constexpr const char* kNodeMarkName = "NODE";
constexpr const char* kNextNodeMarkName = "NODE.next";

std::string WithChecksumLine(std::string_view lines) {
  return fmt::format("{}checksum {:08x}\n", lines, Crc32c(lines));
}

// Skips the lines that a later release may add.
void ParseMarkLine(const std::string& line, NodeMark& mark) {
  std::istringstream words(line);
  std::string word;
  words >> word;
  if (word == "node") {
    words >> mark.identity.node.value >> mark.identity.incarnation >> word;
    mark.identity.cluster = HexDecode(word).value_or("");
  } else if (word == "former") {
    words >> mark.former;
  } else if (word == "generation") {
    words >> mark.generation;
  } else if (word == "store") {
    words >> mark.written >> mark.manifest.file >> mark.manifest.bytes;
  } else if (word == "other") {
    words >> mark.others.emplace_back();
  }
}

}  // namespace

std::string NodeMark::Encode() const {
  std::string lines = fmt::format(
      "node {} {} {}\ngeneration {}\nstore {} {} {}\n", identity.node.value, identity.incarnation,
      HexEncode(identity.cluster), generation, written, manifest.file, manifest.bytes);
  if (former != 0) {
    lines += fmt::format("former {}\n", former);
  }
  for (const std::string& address : others) {
    lines += fmt::format("other {}\n", address);
  }
  return WithChecksumLine(lines);
}

Result<NodeMark> NodeMark::Decode(std::string_view text) {
  const std::string checked(text.substr(0, text.rfind("checksum ")));
  if (WithChecksumLine(checked) != text) {
    return Error(Code::kCorruption, "the file NODE does not match its checksum");
  }
  NodeMark mark;
  std::istringstream lines(checked);
  for (std::string line; std::getline(lines, line);) {
    ParseMarkLine(line, mark);
  }
  return mark;
}

bool IsNodeMarkName(std::string_view name) {
  return name == kNodeMarkName || name == kNextNodeMarkName;
}

bool HasNodeMark(const std::string& folder, env::FileSystem& files) {
  return files.Exists(folder + "/" + kNodeMarkName);
}

Result<NodeMark> ReadNodeMark(const std::string& folder, env::FileSystem& files) {
  const std::string text = QUORATE_TRY(files.ReadFile(folder + "/" + kNodeMarkName));
  return NodeMark::Decode(text);
}

// Not with WriteFile(), whose temporary files would pile up after crashes.
Status WriteNodeMark(const std::string& folder, const NodeMark& mark, env::FileSystem& files) {
  const std::string next = folder + "/" + kNextNodeMarkName;
  const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(files.NewFile(next));
  QUORATE_TRY(file->Append(mark.Encode()));
  QUORATE_TRY(file->Close());
  QUORATE_TRY(files.Sync(next));
  QUORATE_TRY(files.Rename(next, folder + "/" + kNodeMarkName));
  return files.Sync(folder);
}

Status RemoveNodeMark(const std::string& folder, env::FileSystem& files) {
  QUORATE_TRY(files.RemoveAll(folder + "/" + kNextNodeMarkName));
  QUORATE_TRY(files.RemoveAll(folder + "/" + kNodeMarkName));
  return files.Sync(folder);
}

}  // namespace quorate::cluster
