// What is wrong in a configuration file, with the place: "FILE:LINE: WHAT".
#pragma once

#include <fmt/format.h>
#include <toml++/toml.h>

#include <string_view>

#include "base/result.h"

namespace quorate::server {

inline Error ErrorAt(const toml::node& node, std::string_view origin, std::string_view what) {
  return {Code::kInvalidArgument, fmt::format("{}:{}: {}", origin, node.source().begin.line, what)};
}

}  // namespace quorate::server
