#include "git/object/small_blobs.h"

#include <charconv>
#include <cstddef>

#include "git/object/lfs_pointer.h"

namespace quorate::git {

std::vector<std::string> SmallBlobReader::ListArguments() {
  return {"rev-list",
          "--objects",
          "--filter=object:type=blob",
          "--filter=blob:limit=" + std::to_string(kLfsPointerBytesEnd),
          "--filter-provided-objects",
          "--stdin"};
}

std::vector<std::string> SmallBlobReader::ReadArguments() {
  return {"cat-file", "--buffer", "--batch=%(objectsize) %(objectname) %(rest)"};
}

Status SmallBlobReader::Feed(std::string_view piece) {
  held_ += piece;
  std::string_view rest = held_;
  for (bool has_more = true; has_more;) {
    has_more = QUORATE_TRY(TakeBlob(rest));
  }
  held_.erase(0, held_.size() - rest.size());
  return Ok();
}

// Each blob has the line "SIZE ID PATH", and then its bytes.
Result<bool> SmallBlobReader::TakeBlob(std::string_view& rest) {
  const std::size_t end = rest.find('\n');
  if (end == std::string_view::npos) {
    return false;
  }
  const std::string_view line = rest.substr(0, end);
  if (line.find(' ') == line.rfind(' ')) {  // "ID missing"
    unreadable_ = line.substr(0, line.find(' '));
    rest.remove_prefix(end + 1);
    return true;
  }
  std::size_t size = 0;
  std::from_chars(line.data(), line.data() + line.size(), size);
  if (rest.size() < end + size + 2) {
    return false;
  }
  const std::string_view named = line.substr(line.find(' ') + 1);
  QUORATE_TRY(on_blob_(named.substr(named.find(' ') + 1), rest.substr(end + 1, size)));
  rest.remove_prefix(end + size + 2);
  return true;
}

}  // namespace quorate::git
