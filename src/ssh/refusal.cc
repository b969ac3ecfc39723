#include "ssh/refusal.h"

#include <nlohmann/json.hpp>

#include "git/protocol/pkt_line.h"

namespace quorate::ssh {

Error RefusalIn(const std::string& body) {
  const auto json = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (json.is_object() && json.contains("error") && json["error"].is_object()) {
    return {Code::kUnavailable, json["error"].value("message", "")};
  }
  if (json.is_object() && json.contains("message") && json["message"].is_string()) {  // Git LFS
    return {Code::kUnavailable, json.value("message", "")};
  }
  return {Code::kUnavailable, std::string(git::WithoutNewline(body))};
}

}  // namespace quorate::ssh
