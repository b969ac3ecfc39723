#include "gitlab/checksum.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace quorate::gitlab {

// GitLab compares it after a move between storages, so every detail is Gitaly's: a name counts if it has one of the marks
// anywhere, and the sum loses its leading zero bytes.
Result<std::string> ChecksumOf(query::Repo& repo) {
  static constexpr std::array<std::string_view, 7> kMarks = {"HEAD",
                                                             "refs/heads/",
                                                             "refs/tags/",
                                                             "refs/keep-around/",
                                                             "refs/merge-requests/",
                                                             "refs/environments/",
                                                             "refs/notes/"};
  std::string sum(git::RawSize(git::ObjectFormat::kSha1), '\0');
  const auto add = [&](const query::Ref& ref) {
    if (std::ranges::any_of(kMarks,
                            [&ref](std::string_view mark) { return ref.name.contains(mark); })) {
      const std::string line = ref.id.ToHex() + " " + ref.name;
      std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
      EVP_Digest(line.data(), line.size(), digest.data(), nullptr, EVP_sha1(), nullptr);
      for (std::size_t i = 0; i < sum.size(); ++i) {
        sum[i] = static_cast<char>(sum[i] ^ digest[i]);
      }
    }
    return repo.Step();
  };
  if (const std::optional<query::Ref> head = QUORATE_TRY(repo.host().FindRef("HEAD"))) {
    QUORATE_TRY(add(*head));
  }
  QUORATE_TRY(repo.host().ForEachRef("", "", add));
  const std::size_t first = sum.find_first_not_of('\0');
  return HexEncode(sum.substr(first == std::string::npos ? 0 : first));
}

}  // namespace quorate::gitlab
