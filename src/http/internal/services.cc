#include "http/internal/services.h"

namespace quorate::http {

const std::string_view kAgent = "quorate/" QUORATE_VERSION;

}  // namespace quorate::http
