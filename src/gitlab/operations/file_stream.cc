#include "gitlab/operations/file_stream.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <array>
#include <cstddef>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"

namespace quorate::gitlab {
namespace {

using ActionHeader = gitaly::UserCommitFilesActionHeader;

// One action, while its content arrives.
class ActionReader {
 public:
  ActionReader(service::Draft& draft, ActionHeader header)
      : header_(std::move(header)), content_(draft) {}

  Status Add(std::string_view bytes) {
    if (!has_content() || !header_.base64_content()) {
      return has_content() ? content_.Append(bytes) : Ok();
    }
    std::copy_if(bytes.begin(), bytes.end(), std::back_inserter(digits_),
                 [](char c) { return !absl::ascii_isspace(static_cast<unsigned char>(c)); });
    const std::string_view whole = std::string_view(digits_).substr(0, digits_.size() / 4 * 4);
    // Only the last piece may have padding.
    const bool is_valid = whole.empty() || !std::exchange(has_ended_, whole.ends_with('='));
    const std::optional<std::string> decoded = is_valid ? Base64Decode(whole) : std::nullopt;
    digits_.erase(0, whole.size());
    return decoded ? content_.Append(*decoded) : NotBase64();
  }

  Result<query::FileAction> Finish() {
    using Kind = query::FileAction::Kind;
    static constexpr std::array kKinds = {Kind::kCreate, Kind::kCreateFolder, Kind::kUpdate,
                                          Kind::kMove,   Kind::kDelete,       Kind::kChangeMode};
    if (!ActionHeader::ActionType_IsValid(header_.action())) {
      return Invalid(fmt::format("unknown action {}", static_cast<int>(header_.action())));
    }
    query::FileAction action{.kind = kKinds.at(static_cast<std::size_t>(header_.action()))};
    action.path = QUORATE_TRY(query::CheckFilePath(header_.file_path()));
    if (action.kind == Kind::kMove) {
      action.from = QUORATE_TRY(query::CheckFilePath(header_.previous_path()));
    }
    if (action.kind == Kind::kCreate || action.kind == Kind::kChangeMode) {
      action.executable = header_.execute_filemode();
    }
    if (has_content()) {
      QUORATE_TRY(digits_.empty() ? Ok() : NotBase64());
      action.blob = QUORATE_TRY(content_.ToBlob());
    }
    return action;
  }

 private:
  bool has_content() const {
    return header_.action() == ActionHeader::CREATE || header_.action() == ActionHeader::UPDATE ||
           (header_.action() == ActionHeader::MOVE && !header_.infer_content());
  }
  Error NotBase64() const {
    return Error(Code::kInternal,
                 fmt::format("the content of '{}' is not Base64", Printable(header_.file_path())));
  }

  const ActionHeader header_;
  service::DraftFile content_;
  std::string digits_;      // Of Base64, which do not make a whole group yet.
  bool has_ended_ = false;  // With padding.
};

}  // namespace

Result<std::vector<query::FileAction>> ReceiveActions(Context& context, service::Draft& draft) {
  constexpr std::size_t kActionsMax = 100'000;
  std::vector<query::FileAction> actions;
  std::optional<ActionReader> reader;
  for (gitaly::UserCommitFilesRequest request;;) {
    const bool more = QUORATE_TRY(context.Receive(request));
    if (reader && (!more || request.action().has_header())) {
      actions.push_back(QUORATE_TRY(reader->Finish()));
    }
    if (!more) {
      return actions;
    }
    if (actions.size() == kActionsMax) {
      return Error(Code::kResourceExhausted,
                   fmt::format("one commit may have at most {} actions", kActionsMax));
    }
    if (request.action().has_header()) {
      reader.emplace(draft, request.action().header());
    } else {
      QUORATE_TRY(reader && request.action().has_content()
                      ? reader->Add(request.action().content())
                      : Error(Code::kInternal, "content sent before action"));
    }
  }
}

Error WordedFileFault(Error error) {
  const query::FileFault* const fault = query::FileFaultOf(error);
  if (fault == nullptr) {
    return error;
  }
  const auto refusal = [fault](StatusCode code, gitaly::IndexError::ErrorType type,
                               std::string text) {
    gitaly::UserCommitFilesError detail;
    detail.mutable_index_update()->set_path(fault->path.substr(0, 4096));
    detail.mutable_index_update()->set_error_type(type);
    return Refusal(code, std::move(text), detail);
  };
  using Index = gitaly::IndexError;
  using Kind = query::FileFault::Kind;
  const std::string path = Printable(fault->path);
  switch (fault->kind) {
    case Kind::kEmptyPath:
      return refusal(StatusCode::kInvalidArgument, Index::ERROR_TYPE_EMPTY_PATH,
                     "You must provide a file path");
    case Kind::kInvalidPath:
      return refusal(StatusCode::kInvalidArgument, Index::ERROR_TYPE_INVALID_PATH,
                     fmt::format("invalid path: \"{}\"", path));
    case Kind::kOutside:
      return refusal(StatusCode::kInvalidArgument, Index::ERROR_TYPE_DIRECTORY_TRAVERSAL,
                     "Path cannot include directory traversal");
    case Kind::kFileExists:
      return refusal(StatusCode::kAlreadyExists, Index::ERROR_TYPE_FILE_EXISTS,
                     "A file with this name already exists");
    case Kind::kFolderExists:
      return refusal(StatusCode::kAlreadyExists, Index::ERROR_TYPE_DIRECTORY_EXISTS,
                     "A directory with this name already exists");
    case Kind::kNoFile:
      return refusal(StatusCode::kNotFound, Index::ERROR_TYPE_FILE_NOT_FOUND,
                     "A file with this name doesn't exist");
    case Kind::kForbiddenPath:
    case Kind::kNotAsExpected:
      break;
  }
  return Error(Code::kInternal, fmt::format("invalid path: '{}'", path));
}

}  // namespace quorate::gitlab
