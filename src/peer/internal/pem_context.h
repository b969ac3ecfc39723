// Turns the contents of PEM files into a TLS context, and examines such a context.
#pragma once

#include <string>

#include "base/result.h"
#include "peer/tls_context.h"
#include "peer/tls_options.h"

namespace quorate::peer::internal {

// An error names one of `files`.
Result<TlsContext> MakeContext(const CertificateFiles& files, const std::string& ca,
                               const std::string& cert, const std::string& key);

// Verifies the certificate of `context` as a node with the same authorities would, for a client and for a server.
Status CheckOwnChain(const CertificateFiles& files, const TlsContext& context);

// Of the certificate, or of the newest authority if that expires first.
CertificateTimes TimesOf(const TlsContext& context);

}  // namespace quorate::peer::internal
