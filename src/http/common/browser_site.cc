#include "http/common/browser_site.h"

#include <string>
#include <string_view>

#include "http/common/server_url.h"
#include "http/transport/uri.h"
#include "http_client/url.h"

namespace quorate::http {
namespace {

bool HasAuthority(std::string_view url, std::string_view authority) {
  return !authority.empty() &&
         EqualsIgnoringCase(http_client::SplitHttpUrl(std::string(url)).authority, authority);
}

// A page cannot change this header for another origin without a permission that this server never gives.
bool HasAgentOfBrowser(const RequestHead& head) {
  return head.Find("User-Agent").starts_with("Mozilla/");
}

bool IsOwnUrl(const HttpOptions& options, const RequestHead& head, std::string_view url) {
  if (!url.starts_with("https://") && UsesHttps(options, head)) {
    return false;
  }
  return HasAuthority(url, head.Find("Host")) ||
         HasAuthority(url, http_client::SplitHttpUrl(options.url).authority);
}

}  // namespace

Site SiteOf(const HttpOptions& options, const RequestHead& head) {
  if (const std::string_view site = head.Find("Sec-Fetch-Site"); !site.empty()) {
    return site == "same-origin" || site == "none" ? Site::kOwn : Site::kOther;
  }
  for (const std::string_view header : {"Origin", "Referer"}) {
    if (const std::string_view url = head.Find(header); !url.empty()) {
      return IsOwnUrl(options, head, url) ? Site::kOwn : Site::kOther;
    }
  }
  return HasAgentOfBrowser(head) ? Site::kHidden : Site::kOwn;
}

bool DeclaresOtherSite(const HttpOptions& options, const RequestHead& head) {
  return (!head.Find("Sec-Fetch-Site").empty() || !head.Find("Origin").empty()) &&
         SiteOf(options, head) == Site::kOther;
}

bool UsesHttps(const HttpOptions& options, const RequestHead& head) {
  return RequestedUrl(options, head).starts_with("https://") ||
         (options.url.starts_with("https://") && HasAuthority(options.url, head.Find("Host")));
}

// Some people give Git the User-Agent of a browser, so that alone does not count.
bool IsBrowserLoad(const RequestHead& head) {
  const std::string_view accepted = head.Find("Accept");
  return !head.Find("Sec-Fetch-Dest").empty() ||
         (HasAgentOfBrowser(head) &&
          (accepted.starts_with("text/html") || accepted.starts_with("image/") ||
           !head.Find("Referer").empty()));
}

// Over plain HTTP, a browser that hides its Referer has only these two marks. PowerShell has only the first.
bool IsOfBrowser(const RequestHead& head) {
  return IsBrowserLoad(head) || (HasAgentOfBrowser(head) && !head.Find("Accept-Language").empty());
}

}  // namespace quorate::http
