// Reads a small document from an HTTPS server.
#pragma once

#include <stop_token>
#include <string>

#include "base/result.h"
#include "http_client/http_client.h"

namespace quorate::oidc {

// Checks the certificate of the server: with the authorities in `ca_file`, or with those of the machine if it is empty.
// Follows no redirect. Blocks, for 30 seconds at most. kUnavailable: it got no answer, or was cancelled.
// `on_loopback`: the issuer has a URL with http:// on this machine. No proxy is used then.
Result<http_client::Response> Send(http_client::Request request, const std::string& ca_file,
                                   bool on_loopback, const std::stop_token& cancelled);
// kUnavailable unless the status is 200.
Result<std::string> BodyOf(const std::string& url, Result<http_client::Response> response);
// Both, for a GET over HTTPS.
Result<std::string> Fetch(const std::string& url, const std::string& ca_file,
                          const std::stop_token& cancelled);

}  // namespace quorate::oidc
