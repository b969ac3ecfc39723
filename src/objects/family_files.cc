#include "objects/family_files.h"

#include <algorithm>
#include <cstddef>
#include <list>
#include <map>
#include <tuple>

#include "env/posix/hard_link.h"
#include "objects/internal/files/pack_files.h"
#include "objects/internal/repack/repack_plan.h"
#include "objects/object_names.h"
#include "objects/object_store.h"

namespace quorate::objects {
namespace {

constexpr int kNameRanges = 256;

std::string IndexPathOf(const FamilyFiles::Pack& pack) {
  return pack.paths.front() + ".idx";
}

}  // namespace

std::vector<FamilyFiles::Pack> FamilyFiles::ListPacks() const {
  std::map<std::tuple<std::uint64_t, std::uint64_t, std::string>, Pack, std::greater<>> by_size;
  for (const std::string& relative : options_.relatives) {
    const std::string folder = relative + "/pack";
    const auto listed = internal::ListPacks(files_, folder);
    for (const internal::PackFile& file : listed ? *listed : std::vector<internal::PackFile>()) {
      const std::string path = folder + "/" + file.name;
      const std::optional<std::string> copy = NameOfCopy("pack/" + file.name + ".pack");
      if (const Result<std::uint64_t> index = files_.FileSize(path + ".idx"); copy && index) {
        const Pack pack{
            .name = copy->substr(0, copy->rfind('.')), .bytes = file.bytes, .index_bytes = *index};
        by_size.try_emplace({pack.bytes, pack.index_bytes, pack.name}, pack)
            .first->second.paths.push_back(path);
      }
    }
  }
  std::vector<Pack> packs;
  packs.reserve(by_size.size());
  for (auto& [key, pack] : by_size) {
    packs.push_back(std::move(pack));
  }
  return packs;
}

Result<std::vector<FamilyFiles::Pack>> FamilyFiles::FindContained(
    const std::function<Result<std::string>()>& next_range) const {
  constexpr std::size_t kCandidatesMax = 64;
  struct Candidate {
    Candidate(const Pack& its_pack, env::FileSystem& files, git::ObjectFormat format)
        : pack(its_pack), names(files, format, {IndexPathOf(its_pack)}) {}

    Pack pack;
    ObjectNames names;
  };
  std::list<Candidate> candidates;
  for (const Pack& pack : ListPacks()) {
    if (pack.bytes >= internal::kSharedBytesMin && candidates.size() < kCandidatesMax) {
      candidates.emplace_back(pack, files_, options_.format);
    }
  }
  for (int range = 0; range < kNameRanges && !candidates.empty(); ++range) {
    const std::string allowed = QUORATE_TRY(next_range());
    candidates.remove_if([&](const Candidate& candidate) {
      const Result<std::string> names = candidate.names.Read(static_cast<std::uint8_t>(range));
      return !names || !NamesNotIn(options_.format, *names, allowed).empty();
    });
  }
  std::vector<Pack> chosen;
  for (const Candidate& candidate : candidates) {
    if (IsMostlyNew(candidate.pack, chosen)) {
      chosen.push_back(candidate.pack);
    }
  }
  return chosen;
}

// Relatives that came from different nodes have the same objects in different packs. Names are evenly spread, so the
// first ones are a fair sample.
bool FamilyFiles::IsMostlyNew(const Pack& pack, const std::vector<Pack>& chosen) const {
  constexpr std::size_t kSampleBytes = 32 << 10;
  std::vector<std::string> indexes(chosen.size());
  std::ranges::transform(chosen, indexes.begin(), IndexPathOf);
  const ObjectNames known(files_, options_.format, std::move(indexes));
  const ObjectNames own(files_, options_.format, {IndexPathOf(pack)});
  std::size_t sampled = 0;
  std::size_t unknown = 0;
  for (int range = 0; range < kNameRanges && sampled < kSampleBytes; ++range) {
    const Result<std::string> names = own.Read(static_cast<std::uint8_t>(range));
    const Result<std::string> others = known.Read(static_cast<std::uint8_t>(range));
    if (!names || !others) {
      return false;
    }
    sampled += names->size();
    unknown += NamesNotIn(options_.format, *names, *others).size();
  }
  return 2 * unknown > sampled;
}

Result<bool> FamilyFiles::Link(const Pack& pack) {
  const std::string to = options_.to + "/" + pack.name;
  QUORATE_TRY(files_.CreateDirectories(options_.to + "/pack"));
  for (const std::string& from : pack.paths) {
    if (!QUORATE_TRY(LinkVerified(from + ".idx", to + ".idx"))) {
      continue;
    }
    if (QUORATE_TRY(LinkVerified(from + ".pack", to + ".pack"))) {
      return true;
    }
    QUORATE_TRY(files_.RemoveAll(to + ".idx"));
  }
  return false;
}

Status FamilyFiles::ShareIfEqual(const std::string& name) {
  const std::string own = options_.to + "/" + name;
  const std::string link = own + ".link";
  const std::optional<std::string> checksum = ReadChecksum(own);
  for (const std::string& relative : options_.relatives) {
    const std::string other = relative + "/" + name;
    // The relative may replace its file before the link is made.
    if (checksum && ReadChecksum(other) == checksum && QUORATE_TRY(LinkVerified(other, link))) {
      return ReadChecksum(link) == checksum ? files_.Rename(link, own) : files_.RemoveAll(link);
    }
  }
  return Ok();
}

// A link that stayed behind would let the caller's copy overwrite the relative's file.
Result<bool> FamilyFiles::LinkVerified(const std::string& from, const std::string& to) {
  QUORATE_TRY(files_.RemoveAll(to));
  Status linked = env::MakeHardLink(from, to);
  linked =
      linked ? internal::VerifyChecksum(files_, options_.format, to, options_.cancelled) : linked;
  linked = linked ? files_.Sync(to) : linked;
  if (linked) {
    return true;
  }
  QUORATE_TRY(files_.RemoveAll(to));
  QUORATE_TRY(linked.error().code() == Code::kCancelled ? linked : Ok());
  return false;
}

std::optional<std::string> FamilyFiles::ReadChecksum(const std::string& path) const {
  const std::size_t bytes = git::RawSize(options_.format);
  const Result<std::uint64_t> size = files_.FileSize(path);
  if (!size || *size < bytes) {
    return std::nullopt;
  }
  Result<std::string> checksum = files_.ReadRange(path, *size - bytes, bytes);
  return checksum ? std::optional(*std::move(checksum)) : std::nullopt;
}

}  // namespace quorate::objects
