#include "query/files/declared_encodings.h"

namespace quorate::query {
namespace {

// Git stores a file with `working-tree-encoding` as UTF-8, and FindEncoding() never converts that. Versions that were
// added before the attribute still have that encoding.
Result<std::string> EncodingAttribute(Attributes& attributes, std::string_view path) {
  Attributes::Values values = QUORATE_TRY(attributes.FindAll(path));
  const std::string& encoding = values["encoding"].value;
  return encoding.empty() ? values["working-tree-encoding"].value : encoding;
}

}  // namespace

Result<std::string> DeclaredEncodings::Find(std::string_view path) {
  std::string declared = QUORATE_TRY(EncodingAttribute(of_tree_, path));
  if (declared.empty()) {  // A declaration of today also helps with the history.
    if (!of_head_) {
      of_head_.emplace(QUORATE_TRY(Attributes::OfHead(repo_)));
    }
    declared = QUORATE_TRY(EncodingAttribute(*of_head_, path));
  }
  return declared.empty() ? setting_ : declared;
}

}  // namespace quorate::query
