// The first byte chooses format, type and levels; the rest is the object's content.
#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "git/object/object_check.h"
#include "git/testing/checked_object.h"

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace quorate::git;  // NOLINT(google-build-using-namespace)
  std::string_view content(reinterpret_cast<const char*>(data), size);
  if (content.empty()) {
    return 0;
  }
  const auto choice = static_cast<unsigned char>(content[0]);
  content.remove_prefix(1);
  const ObjectFormat format = (choice & 4) != 0 ? ObjectFormat::kSha256 : ObjectFormat::kSha1;
  const auto type = static_cast<ObjectType>((choice & 3) + 1);
  const FsckLevels levels((choice & 8) != 0);
  const auto checked = CollectFindings(ObjectId::Zero(format), type, content, levels);
  if (!checked) {
    QUORATE_CHECK(checked.error().code() == quorate::Code::kInvalidArgument);
    return 0;
  }
  const std::size_t references = checked->references.size();
  QUORATE_CHECK(type != ObjectType::kBlob || references == 0);
  QUORATE_CHECK(type != ObjectType::kTag || references == 1);
  QUORATE_CHECK(type != ObjectType::kCommit || references >= 1);
  QUORATE_CHECK(references * RawSize(format) <= content.size());
  for (const Reference& reference : checked->references) {
    QUORATE_CHECK(reference.id.format() == format);
  }
  // Another tree, here an end of this one, hides only references that it has itself.
  const std::string_view former =
      content.substr(std::min<std::size_t>(choice >> 4, content.size()));
  if (const auto other = CollectFindings(ObjectId::Zero(format), type, former, levels);
      other && type == ObjectType::kTree) {
    auto found = CollectFindings(ObjectId::Zero(format), type, content, levels, former)->references;
    found.append_range(other->references);
    for (const Reference& reference : checked->references) {
      QUORATE_CHECK(std::ranges::any_of(found, [&reference](const Reference& one) {
        return one.id == reference.id && one.type == reference.type;
      }));
    }
  }
  return 0;
}
