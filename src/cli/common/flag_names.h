// Words the server's texts for the command line. They name the fields of requests (base/field_error.h), which are
// flags here.
#pragma once

#include <string>
#include <string_view>

namespace quorate::cli {

// Replaces the fields in a text by their flags.
std::string NameFlags(std::string text);

// These two also replace each remedy by the whole command for it.
std::string NameMirrorCommands(std::string text, std::string_view repository,
                               std::string_view mirror);
std::string NameWebhookCommands(std::string text, std::string_view repository,
                                std::string_view webhook);

}  // namespace quorate::cli
