// The certificate authorities that commands trust beside those of this machine. They are Git's.
#pragma once

#include <string>
#include <string_view>

namespace quorate::cli {

// The file that GIT_SSL_CAINFO names, or else Git's setting http.sslCAInfo for `url`. Empty: none.
std::string AuthorityFor(const std::string& url);

// Returns `message`, and after it the remedy if it reports a refused certificate. The remedy is for the last
// HTTPS URL in the message, which may be one of Git or git-lfs.
std::string ExplainCertificate(std::string_view message);

}  // namespace quorate::cli
