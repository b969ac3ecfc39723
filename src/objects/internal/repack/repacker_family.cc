// How the stores of a family erase a purged object from a pack that they share, and share the result again.
//
// The first store writes the pack anew, alone: merged with other packs, it would have objects that a relative lacks. Each
// later store links that file, and writes only the objects that it lacks.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "env/wait.h"
#include "objects/family_files.h"
#include "objects/internal/repack/repack_plan.h"
#include "objects/internal/repack/repacker.h"
#include "objects/internal/store/store_context.h"
#include "objects/object_names.h"

namespace quorate::objects::internal {

Result<std::vector<PackFile>> Repacker::ReplaceInFamily(const std::vector<PackFile>& with_dropped,
                                                        const RepackRequest& request) {
  std::vector<PackFile> replaced;
  if (!request.unshares || request.everything) {
    return replaced;
  }
  const git::ObjectFormat format = context_.format;
  const std::string dropped = context_.dropped.Names();
  const std::string erased = NamesToUnshare(request);
  std::uint64_t room = std::max(request.bytes_max, request.bytes_max_in_need);
  for (const PackFile& pack : with_dropped) {
    if (pack.bytes < kSharedBytesMin || (!pack.is_shared && request.relatives.empty()) ||
        !QUORATE_TRY(HasAnyOf(pack, erased))) {
      continue;
    }
    const std::string index = QUORATE_TRY(VerifyIndexOf(pack));
    const std::string linked = QUORATE_TRY(LinkFromRelatives(index, erased, request));
    if (linked.empty() && !pack.is_shared) {
      continue;  // The pack is repacked with the others.
    }
    const std::string names = QUORATE_TRY(ObjectNames(context_.files, format, {index}).ReadAll());
    const std::string rest = NamesNotIn(format, NamesNotIn(format, names, linked), dropped);
    if (!rest.empty()) {
      const std::string omitted = NamesNotIn(format, names, rest);
      const std::uint64_t need = QUORATE_TRY(EstimateBytesWithout(pack, omitted));
      if (need > room) {
        continue;  // The usual erasure reports that.
      }
      room -= need;
      request.on_step(fmt::format("writing a shared pack again with {} of its {} objects",
                                  rest.size() / git::RawSize(format), pack.objects));
      const std::string written = QUORATE_TRY(RepackWithout({pack}, omitted, request));
      QUORATE_TRY(PublishRepacked(written, {index}, omitted));
    }
    replaced.push_back(pack);
  }
  return replaced;
}

// Links packs that have only objects of the pack with this index, and none of `erased`. So the store gains no object, and
// those that it has dropped stay unreadable. Returns the raw names in the linked packs, in order.
Result<std::string> Repacker::LinkFromRelatives(const std::string& index, const std::string& erased,
                                                const RepackRequest& request) {
  const std::string scratch = ScratchPath("-linked");
  FamilyFiles::Options options{.relatives = {},
                               .to = scratch,
                               .format = context_.format,
                               .cancelled = env::OnStop(request.cancelled)};
  for (const std::string& root : request.relatives) {
    options.relatives.push_back(root + "/objects");
  }
  FamilyFiles family(std::move(options), context_.files);
  const ObjectNames own(context_.files, context_.format, {index});
  std::uint8_t range = 0;
  const auto next_range = [&]() -> Result<std::string> {
    return NamesNotIn(context_.format, QUORATE_TRY(own.Read(range++)), erased);
  };
  std::vector<std::string> indexes;
  for (const FamilyFiles::Pack& pack : QUORATE_TRY(family.FindContained(next_range))) {
    if (QUORATE_TRY(family.Link(pack))) {
      const std::string name = pack.name.substr(pack.name.find('/') + 1);
      QUORATE_TRY(Publish(scratch + "/" + pack.name, name));
      indexes.push_back(context_.packs() + "/" + name + ".idx");
    }
  }
  QUORATE_TRY(context_.files.RemoveAll(scratch));
  return ObjectNames(context_.files, context_.format, std::move(indexes)).ReadAll();
}

}  // namespace quorate::objects::internal
