// Tells the requests of this server's own page from those that another site causes in a browser.
#pragma once

#include <cstdint>

#include "http/server.h"
#include "http/transport/exchange.h"

namespace quorate::http {

enum class Site : std::uint8_t {
  kOwn,     // This server's page, the address bar, or a client that is no browser.
  kOther,   // Any other origin: also a sibling domain, or another port.
  kHidden,  // A browser that does not say. Over plain HTTP, any site can cause that.
};
Site SiteOf(const HttpOptions& options, const RequestHead& head);

// Like kOther, but ignores Referer: any site can hide it, and programs send any text in it.
bool DeclaresOtherSite(const HttpOptions& options, const RequestHead& head);

// Whether the client uses HTTPS, to this server or to a proxy.
bool UsesHttps(const HttpOptions& options, const RequestHead& head);

// Whether a browser loads a document or a picture. It would answer a Basic challenge with a dialog.
bool IsBrowserLoad(const RequestHead& head);

// The same, or a script in a browser sends the request. Only for routes that Git does not use, which names a language too.
bool IsOfBrowser(const RequestHead& head);

}  // namespace quorate::http
