#include "access/ssh_keys.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/digest.h"

namespace quorate::access {
namespace {

constexpr std::size_t kKeyTextBytesMax = 16 << 10;  // The longest RSA keys have 4 KiB.
constexpr std::string_view kBlanks = " \t\r\n";

// A blob is a sequence of strings, each after its length. The first one is the type.
struct KeyType {
  std::string_view name;
  int strings;
};
constexpr auto kKeyTypes = std::to_array<KeyType>({{"ssh-ed25519", 2},
                                                   {"ssh-rsa", 3},
                                                   {"ssh-dss", 5},
                                                   {"ecdsa-sha2-nistp256", 3},
                                                   {"ecdsa-sha2-nistp384", 3},
                                                   {"ecdsa-sha2-nistp521", 3},
                                                   {"sk-ssh-ed25519@openssh.com", 3},
                                                   {"sk-ecdsa-sha2-nistp256@openssh.com", 4}});

Error NoKey(std::string why) {
  return {Code::kInvalidArgument, std::move(why)};
}

bool IsKeyType(std::string_view word) {
  return std::ranges::count(kKeyTypes, word, &KeyType::name) > 0;
}

// A comment may name a type, too. Each key begins with the length of its type, which is small.
std::size_t CountKeys(const std::vector<std::string_view>& words) {
  std::size_t keys = 0;
  for (std::size_t i = 1; i < words.size(); ++i) {
    keys += IsKeyType(words[i - 1]) && words[i].starts_with("AAAA") ? 1 : 0;
  }
  return keys;
}

std::vector<std::string_view> WordsOf(std::string_view text) {
  std::vector<std::string_view> words;
  for (std::size_t at = text.find_first_not_of(kBlanks); at < text.size();) {
    const std::size_t end = text.find_first_of(kBlanks, at);
    words.push_back(text.substr(at, end - at));
    at = text.find_first_not_of(kBlanks, end);
  }
  return words;
}

// Returns the type of a blob that is complete.
std::optional<std::string> TypeOfBlob(std::string_view bytes) {
  std::vector<std::string_view> strings;
  while (bytes.size() >= 4 && ReadBigEndian32(bytes) <= bytes.size() - 4) {
    strings.push_back(bytes.substr(4, ReadBigEndian32(bytes)));
    bytes.remove_prefix(4 + strings.back().size());
  }
  if (!bytes.empty() || strings.empty()) {
    return std::nullopt;
  }
  const auto* const known = std::ranges::find(kKeyTypes, strings.front(), &KeyType::name);
  const bool complete =
      known == kKeyTypes.end() ? strings.size() > 1 : known->strings == std::ssize(strings);
  return complete ? std::optional<std::string>(strings.front()) : std::nullopt;
}

// Joins words until they are a complete blob. The next one is the comment.
Result<PublicKey> JoinBlob(std::span<const std::string_view> words) {
  std::string blob;
  for (const std::string_view word : words) {
    blob += word;
    const std::string bytes = Base64Decode(blob).value_or("");
    if (std::optional<std::string> type = TypeOfBlob(bytes)) {
      return PublicKey{.type = *std::move(type), .blob = Base64Encode(bytes)};
    }
  }
  return NoKey(
      "this is not a public key, or it is cut off: give the whole file, such as "
      "~/.ssh/id_ed25519.pub");
}

// Headers have a colon, and continue after a backslash.
Result<PublicKey> ParseSsh2(std::string_view text) {
  std::vector<std::string_view> body;
  for (bool in_header = false; !text.empty();) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(std::min(text.find_first_not_of("\r\n", line.size()), text.size()));
    in_header = in_header || line.contains(':');
    if (!in_header && !line.starts_with("----")) {
      std::ranges::copy(WordsOf(line), std::back_inserter(body));
    }
    in_header = in_header && line.ends_with('\\');
  }
  return JoinBlob(body);
}

Result<PublicKey> ParseOpenSsh(const std::vector<std::string_view>& words) {
  const auto type = std::ranges::find_if(words, IsKeyType);
  if (type != words.begin() && type != words.end()) {
    return NoKey(
        "the key has options or other text before it, which this server would not obey: remove all "
        "before " +
        std::string(*type));
  }
  Result<PublicKey> key =
      JoinBlob(std::span(words).subspan(std::min<std::size_t>(words.size(), 1)));
  if (key ? key->type != words.front() : type == words.end()) {
    return NoKey("this is not a public key for SSH: give a file such as ~/.ssh/id_ed25519.pub");
  }
  return key;
}

}  // namespace

std::string PublicKey::Fingerprint() const {
  const std::string digest = Base64Encode(Sha256(Base64Decode(blob).value_or("")).view());
  return "SHA256:" + digest.substr(0, digest.find('='));
}

Result<PublicKey> ParsePublicKey(std::string_view text) {
  const auto has = [&text](std::string_view part) { return text.contains(part); };
  if (has("PRIVATE KEY") || has("PuTTY-User-Key-File")) {
    return NoKey(
        "this is a private key: give the file that ends with .pub, and keep this one secret");
  }
  if (text.size() > kKeyTextBytesMax) {
    return NoKey("this is too long for one public key");
  }
  if (has(std::string_view("\0", 1))) {
    return NoKey("the key is not plain text, perhaps UTF-16: save it as UTF-8");
  }
  if (has("-cert-v01@openssh.com ")) {
    return NoKey("this is a certificate: give the public key itself");
  }
  if (has("-----BEGIN ")) {
    return NoKey("this key is in PEM form: convert it with `ssh-keygen -i -m PKCS8 -f FILE`");
  }
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  text.remove_prefix(text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
  const std::vector<std::string_view> words = WordsOf(text);
  if (CountKeys(words) > 1 || std::ranges::count(words, "SSH2") > 2) {
    return NoKey("there are several keys: add them one at a time");
  }
  return has("---- BEGIN SSH2 PUBLIC KEY") ? ParseSsh2(text) : ParseOpenSsh(words);
}

}  // namespace quorate::access
