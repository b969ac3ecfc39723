// Reads the section [sign_in].
#pragma once

#include "base/result.h"
#include "env/file_system.h"
#include "oidc/provider_options.h"
#include "server/config/config.h"

namespace quorate::server {

// Also checks auth.session_lifetime. Reads no file. kInvalidArgument names the key.
Status CheckSignInConfig(const Config& config);

// Reads the client's secret. REQUIRES: there is an issuer, and CheckSignInConfig() accepts it.
Result<oidc::ProviderOptions> ProviderOptionsOf(const Config& config, env::FileSystem& files);

}  // namespace quorate::server
