// Cookies reads and sets this cluster's cookies for one request.
//
// Browsers share cookies between the ports of a host, so each name has a part of the cluster's id. Over HTTPS it
// begins with "__Host-": a sibling domain cannot set such a cookie.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>

#include "http/common/frontend.h"
#include "http/transport/exchange.h"

namespace quorate::http {

inline constexpr std::string_view kSessionCookie = "session";

class Cookies {
 public:
  Cookies(const Frontend& frontend, const RequestHead& head);

  // Empty: it is missing, or the request has it twice.
  std::string Find(std::string_view name) const;
  const std::map<std::string, std::string>& all() const { return values_; }

  // REQUIRES: `value` needs no quoting. `same_site` is "Strict" or "Lax".
  void Set(ResponseWriter& response, std::string_view name, std::string_view value,
           std::chrono::seconds lifetime, std::string_view same_site) const;
  void Remove(ResponseWriter& response, std::string_view name) const;

 private:
  std::string prefix_;
  bool is_secure_;
  std::map<std::string, std::string> values_;  // By name, without the prefix.
};

}  // namespace quorate::http
