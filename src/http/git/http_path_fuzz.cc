// For any input, ParseGitTarget() returns only valid repository names, and they stay below the
// root. ParseDownloadPath() returns a name that begins the path.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "base/check.h"
#include "git/repository_name.h"
#include "http/download/download_path.h"
#include "http/git/http_path.h"

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view target(reinterpret_cast<const char*>(data), size);
  const auto parsed = quorate::http::ParseGitTarget(target);
  if (const auto* found = std::get_if<quorate::http::GitTarget>(&parsed)) {
    const std::string framed = "/" + found->repository + "/";
    QUORATE_CHECK(quorate::git::CheckRepositoryName(found->repository).has_value());
    QUORATE_CHECK(!framed.contains("/../"));
    QUORATE_CHECK(!framed.contains("/./"));
    QUORATE_CHECK(!framed.contains("//"));
    QUORATE_CHECK(!framed.contains('\0'));
    QUORATE_CHECK(!framed.contains('\\'));
    QUORATE_CHECK(!found->repository.ends_with(".git"));
  }
  if (const auto download = quorate::http::ParseDownloadPath(target)) {
    QUORATE_CHECK(target.find(download->repository) <= 1 && target.ends_with(download->rest));
  }
  return 0;
}
