// Converts between custom hooks and a tar with the folder `custom_hooks`. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"
#include "hooks/hook_files.h"

namespace quorate::gitlab {

inline constexpr std::size_t kHookFilesMax = 1000;

// Reads the formats ustar, GNU and pax, and ignores entries beside that folder. No bytes at all mean no files. A hard link
// becomes a copy.
//
// kInvalidArgument says what is wrong: the tar is damaged, or its files have more than `bytes_max` bytes. Or an entry is a
// device, has an absolute path or "..", lies below a link, or is a link that does not lead to another entry.
Result<hooks::HookFiles> ParseHookTar(std::string_view tar, std::size_t bytes_max);

// The same files give the same bytes. The entries have no owner and no time.
Result<std::string> RenderHookTar(const hooks::HookFiles& files);

}  // namespace quorate::gitlab
