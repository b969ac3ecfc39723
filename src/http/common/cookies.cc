#include "http/common/cookies.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>

#include "base/digest.h"
#include "http/common/browser_site.h"

namespace quorate::http {
namespace {

constexpr std::string_view kHostCookie = "__Host-";

// Splits only at semicolons: the value of another site's cookie may contain a comma.
std::map<std::string, std::string> CookiesWithPrefix(std::string_view header,
                                                     std::string_view prefix) {
  std::map<std::string, std::string> values;
  while (!header.empty()) {
    header.remove_prefix(std::min(header.find_first_not_of("; "), header.size()));
    const std::string_view pair = header.substr(0, header.find(';'));
    header.remove_prefix(pair.size());
    const std::size_t equals = pair.find('=');
    if (pair.starts_with(prefix) && equals != std::string_view::npos) {
      const auto [value, is_new] = values.emplace(
          pair.substr(prefix.size(), equals - prefix.size()), pair.substr(equals + 1));
      if (!is_new) {
        value->second.clear();  // Another site has set one of them.
      }
    }
  }
  return values;
}

}  // namespace

Cookies::Cookies(const Frontend& frontend, const RequestHead& head)
    : prefix_(fmt::format("quorate-{:.8}-",
                          Sha256(frontend.services.deps.node.metadata().cluster_id).ToHex())),
      is_secure_(UsesHttps(frontend.options, head)),
      values_(CookiesWithPrefix(head.Find("Cookie"), std::string(kHostCookie) + prefix_)) {
  if (!is_secure_) {
    // A proxy may speak HTTPS without saying so.
    is_secure_ = !values_.empty() || head.Find("Origin").starts_with("https://") ||
                 (frontend.options.url.starts_with("https://") &&
                  head.Find("Referer").starts_with(frontend.options.url + "/"));
    values_.merge(CookiesWithPrefix(head.Find("Cookie"), prefix_));
  }
}

std::string Cookies::Find(std::string_view name) const {
  const auto found = values_.find(std::string(name));
  return found == values_.end() ? "" : found->second;
}

void Cookies::Set(ResponseWriter& response, std::string_view name, std::string_view value,
                  std::chrono::seconds lifetime, std::string_view same_site) const {
  response.AddHeader("Set-Cookie",
                     fmt::format("{}{}{}={}; Path=/; Max-Age={}; HttpOnly; SameSite={}{}",
                                 is_secure_ ? kHostCookie : "", prefix_, name, value,
                                 lifetime.count(), same_site, is_secure_ ? "; Secure" : ""));
}

void Cookies::Remove(ResponseWriter& response, std::string_view name) const {
  Set(response, name, "", std::chrono::seconds(0), "Lax");
}

}  // namespace quorate::http
