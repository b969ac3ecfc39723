#include "service/services.h"

namespace quorate::service {

const std::string_view kAgent = "quorate/" QUORATE_VERSION;

}  // namespace quorate::service
