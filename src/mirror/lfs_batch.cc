#include "mirror/lfs_batch.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "git/object/lfs_pointer.h"
#include "git/object/source_faults.h"

namespace quorate::mirror {
namespace {

using Json = nlohmann::json;

// Null if it is missing. A copy of a deeply nested value would overflow the stack.
const Json& MemberIn(const Json& object, std::string_view name) {
  static const Json none;
  const auto found = object.find(std::string(name));
  return found == object.end() ? none : *found;
}

std::string TextIn(const Json& object, std::string_view name) {
  const Json& member = MemberIn(object, name);
  return member.is_string() ? member.get<std::string>() : "";
}

Error MalformedLfsAnswer() {
  return {Code::kUnavailable, "the answer of the LFS server is malformed"};
}

Result<LfsLink> LinkIn(const Json& action) {
  LfsLink link{.url = TextIn(action, "href")};
  if (link.url.empty()) {
    return MalformedLfsAnswer();
  }
  const Json& headers = MemberIn(action, "header");
  for (const auto& header : headers.items()) {
    std::string name = header.key();
    std::ranges::transform(name, name.begin(),
                           [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    std::string line = fmt::format("{}: {}", name, TextIn(headers, header.key()));
    if (std::ranges::any_of(line, [](unsigned char c) { return std::iscntrl(c) != 0; })) {
      return MalformedLfsAnswer();
    }
    if (name != "transfer-encoding" && name != "content-length") {  // libcurl frames the body.
      link.headers.push_back(std::move(line));
    }
  }
  return link;
}

Result<LfsActions> ActionsIn(const Json& object, std::string_view operation) {
  LfsActions found;
  const bool downloads = operation == "download";
  if (const Json& error = MemberIn(object, "error"); !error.is_null()) {
    const Json& code = MemberIn(error, "code");
    found.refusal = code.is_number_integer() ? code.get<int>() : 0;
    if (downloads && git::JudgeLfsFile(found.refusal) != git::LfsFault::kServerFails) {
      return found;
    }
    return Error(Code::kUnavailable, fmt::format("the LFS server refuses the file {}: {}",
                                                 TextIn(object, "oid"), TextIn(error, "message")));
  }
  const Json& actions = MemberIn(object, "actions");
  if (const Json& transfer = MemberIn(actions, operation); downloads || !transfer.is_null()) {
    found.transfer = QUORATE_TRY(LinkIn(transfer));
  }
  if (const Json& verify = MemberIn(actions, "verify"); !verify.is_null()) {
    found.verify = QUORATE_TRY(LinkIn(verify));
  }
  return found;
}

}  // namespace

std::string BatchRequest(std::string_view operation, const LfsSizes& files) {
  Json request = {{"operation", operation}, {"transfers", {"basic"}}, {"objects", Json::array()}};
  for (const auto& [id, size] : files) {
    request["objects"].push_back({{"oid", id.ToHex()}, {"size", size}});
  }
  return request.dump();
}

Result<std::map<Sha256Digest, LfsActions>> ParseBatchAnswer(std::string_view body,
                                                            std::string_view operation,
                                                            const LfsSizes& files) {
  const Json answer = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  std::map<Sha256Digest, LfsActions> actions;
  for (const Json& object : MemberIn(answer, "objects")) {
    if (const std::optional<Sha256Digest> id = git::ParseLfsId(TextIn(object, "oid"));
        id && files.contains(*id)) {
      actions[*id] = QUORATE_TRY(ActionsIn(object, operation));
    }
  }
  if (actions.size() != files.size()) {
    return MalformedLfsAnswer();
  }
  return actions;
}

Result<LfsLink> ParseLfsLink(std::string_view body) {
  return LinkIn(Json::parse(body, nullptr, /*allow_exceptions=*/false));
}

std::string LfsMessageOf(std::string_view body) {
  return TextIn(Json::parse(body, nullptr, /*allow_exceptions=*/false), "message");
}

}  // namespace quorate::mirror
