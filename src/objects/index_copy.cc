#include "objects/index_copy.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <sstream>
#include <type_traits>
#include <vector>

#include "base/bytes.h"
#include "objects/derived_indexes.h"
#include "objects/internal/files/pack_files.h"
#include "objects/internal/read/commit_graphs.h"

namespace quorate::objects {
namespace {

constexpr std::string_view kOfferedIndex = "pack/multi-pack-index";
constexpr std::string_view kOfferedGraph = "info/commit-graphs/graph-";
// Changed-path filters fit only machines with the same kind of `char`.
constexpr std::string_view kOfferHeading =
    std::is_unsigned_v<char> ? "unsigned char\n" : "signed char\n";

Status RemoveCopiedIndexes(const std::string& objects, env::FileSystem& files) {
  QUORATE_TRY(files.RemoveAll(objects + "/info/commit-graphs"));
  for (const std::string& path : QUORATE_TRY(ListDerivedIndexes(files, objects))) {
    QUORATE_TRY(files.RemoveAll(path));
  }
  return Ok();
}

// Returns the checksum of the file, in hexadecimal.
Result<std::string> CopyOneIndex(const IndexCopy& copy, const std::string& name,
                                 env::FileSystem& files) {
  const std::string path = copy.to + "/" + name;
  QUORATE_TRY(files.CreateDirectories(std::filesystem::path(path).parent_path().string()));
  const std::unique_ptr<env::WritableFile> out = QUORATE_TRY(files.NewFile(path));
  std::uint64_t size = 0;
  while (true) {
    const std::string piece = QUORATE_TRY(copy.read(name, size));
    if (piece.empty()) {
      break;
    }
    QUORATE_TRY(out->Append(piece));
    size += piece.size();
  }
  QUORATE_TRY(out->Close());
  QUORATE_TRY(internal::VerifyChecksum(files, copy.format, path));
  QUORATE_TRY(files.Sync(path));
  const std::size_t checksum_bytes = git::RawSize(copy.format);
  return HexEncode(QUORATE_TRY(files.ReadRange(path, size - checksum_bytes, checksum_bytes)));
}

// The source may have renewed its multi-pack index since the offer. It may also run a newer Git,
// and Git dies of a version of that file which it does not know.
Result<bool> FitsCopiedPacks(const IndexCopy& copy, const std::string& checksum,
                             env::FileSystem& files) {
  const std::string index = copy.to + "/" + std::string(kOfferedIndex);
  const auto is_here = [&](const std::string& pack) {
    return files.Exists(copy.to + "/pack/" + pack + ".pack");
  };
  return QUORATE_TRY(files.ReadRange(index, 0, 5)) == "MIDX\1" &&
         files.Exists(index + "-" + checksum + ".bitmap") &&
         std::ranges::all_of(internal::ReadMultiPackIndex(files, copy.to + "/pack").packs, is_here);
}

// Returns whether the files are a complete set for the packs.
Result<bool> CopyOfferedIndexes(const IndexCopy& copy, env::FileSystem& files) {
  std::string index_checksum;
  std::string chain;
  for (const std::string& name : ListOfferedIndexes(copy.offer)) {
    if (!IsOfferableIndex(name)) {
      return false;
    }
    const std::string checksum = QUORATE_TRY(CopyOneIndex(copy, name, files));
    if (name == kOfferedIndex) {
      index_checksum = checksum;
    } else if (name == std::string(kOfferedGraph) + checksum + ".graph") {
      chain += checksum + "\n";
    } else if (name.starts_with(kOfferedGraph)) {
      return false;
    }
  }
  if (chain.empty() || !QUORATE_TRY(FitsCopiedPacks(copy, index_checksum, files))) {
    return false;
  }
  const std::string graphs = copy.to + "/info/commit-graphs";
  QUORATE_TRY(internal::CommitGraphs(graphs, copy.format, files).RecordCharType());
  QUORATE_TRY(files.WriteFile(graphs + "/commit-graph-chain", chain));
  for (const std::string& path : {graphs + "/commit-graph-chain", graphs, copy.to + "/info"}) {
    QUORATE_TRY(files.Sync(path));
  }
  return true;
}

}  // namespace

std::string OfferIndexes(ObjectStore& store, env::FileSystem& files) {
  const std::string objects = store.objects_directory();
  const Result<std::vector<std::string>> paths = ListDerivedIndexes(files, objects);
  std::string offer;
  // While removed objects leave the packs, the commit-graph may be older than the other indexes.
  if (paths && !paths->empty() && !store.has_dropped()) {
    offer = kOfferHeading;
    for (const std::string& path : *paths) {
      offer += path.substr(objects.size() + 1) + "\n";
    }
  }
  return offer;
}

std::vector<std::string> ListOfferedIndexes(const std::string& offer) {
  std::vector<std::string> names;
  std::istringstream lines(offer.starts_with(kOfferHeading) ? offer.substr(kOfferHeading.size())
                                                            : "");
  for (std::string name; std::getline(lines, name);) {
    names.push_back(name);
  }
  return names;
}

bool IsOfferableIndex(std::string_view name) {
  const auto begins_file = [name](std::string_view prefix) {
    return name.starts_with(prefix) && name.find('/', prefix.size()) == std::string_view::npos;
  };
  return begins_file(kOfferedIndex) || begins_file(kOfferedGraph);
}

Status CopyIndexes(const IndexCopy& copy, env::FileSystem& files) {
  QUORATE_TRY(RemoveCopiedIndexes(copy.to, files));  // Of an earlier attempt.
  const Result<bool> complete = CopyOfferedIndexes(copy, files);
  return complete && *complete ? Ok() : RemoveCopiedIndexes(copy.to, files);
}

}  // namespace quorate::objects
