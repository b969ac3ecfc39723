#include "mirror/definition.h"

#include <fmt/format.h>
#include <openssl/rand.h>

#include <algorithm>
#include <cctype>
#include <string_view>

#include "base/check.h"
#include "base/field_error.h"
#include "base/percent.h"
#include "base/secret_text.h"
#include "git/ref_name.h"
#include "http_client/local_addresses.h"
#include "mirror/ssh_keys.h"
#include "service/remote/remote.h"

namespace quorate::mirror {
namespace {

Status CheckRefPatterns(const std::vector<std::string>& patterns) {
  constexpr std::size_t kPatternsMax = 32;
  if (patterns.size() > kPatternsMax) {
    return FieldError("refs",
                      fmt::format("a mirror has at most {} patterns of references", kPatternsMax));
  }
  for (const std::string& pattern : patterns) {
    std::string example = pattern;
    if (const std::size_t star = example.find('*'); star != std::string::npos) {
      example[star] = 'x';
    }
    if (!git::IsValidRefName(example) || example.starts_with("refs/quorate/")) {
      return FieldError(
          "refs",
          fmt::format("'{}' is not a pattern of references: give a full name with at most one *, "
                      "such as refs/tags/v*",
                      pattern));
    }
  }
  return Ok();
}

Result<service::RemoteAccess> ParseMirrorUrl(const std::string& url) {
  constexpr std::size_t kBytesMax = 2048;
  Result<service::RemoteAccess> access = service::AccessOf({.url = std::string(TrimSecret(url))});
  if (!access || access->scheme == "git" || url.size() > kBytesMax ||
      http_client::IsMulticast(access->endpoint.host)) {
    return FieldError("url",
                      "a mirror needs a URL of the form http://HOST/PATH, https://HOST/PATH, "
                      "ssh://USER@HOST/PATH or USER@HOST:PATH, with a host name in ASCII");
  }
  if (access->scheme != "ssh" && access->path.find_first_of("?#") != std::string::npos) {
    return FieldError(
        "url",
        "the URL of a mirror is shown to its users, so it cannot have a query; give a token with "
        "\"credential\"");
  }
  return access;
}

Status DefineHttp(const NewMirror& wanted, const service::RemoteAccess& access,
                  access::Mirror& mirror) {
  constexpr std::size_t kBytesMax = 8192;
  if (!wanted.host_key.empty() || !wanted.private_key.empty()) {
    const std::string_view field = wanted.host_key.empty() ? "private_key" : "host_key";
    return FieldError(field, fmt::format(R"("{}" is only for SSH)", field));
  }
  const std::string in_url = PercentDecodeLeniently(access.user_info);
  const std::string given =
      wanted.credential.substr(0, wanted.credential.find_last_not_of(" \r\n") + 1);
  const auto has_password = [](const std::string& text) { return text.contains(':'); };
  if (given.empty()) {
    mirror.credential = in_url.empty() || has_password(in_url) ? in_url : in_url + ":";
  } else if (has_password(in_url)) {
    return FieldError("credential", "give the password either in the URL or with \"credential\"");
  } else {
    mirror.credential =
        has_password(given) ? given : fmt::format("{}:{}", in_url.empty() ? "git" : in_url, given);
  }
  const auto is_control = [](unsigned char c) { return std::iscntrl(c) != 0; };
  if (mirror.credential.size() > kBytesMax || std::ranges::any_of(mirror.credential, is_control)) {
    return FieldError("credential", "a credential is one line with USER:PASSWORD or a token");
  }
  return Ok();
}

Status DefineSsh(const NewMirror& wanted, const service::RemoteAccess& access,
                 access::Mirror& mirror) {
  if (!wanted.credential.empty() || access.user_info.contains(':')) {
    return FieldError(
        wanted.credential.empty() ? "url" : "credential",
        "SSH takes no password: the server makes a key for the mirror, or takes \"private_key\"");
  }
  if (access.path.empty() || access.path.starts_with('-')) {
    return FieldError("url", "an SSH URL needs a path that does not begin with a hyphen");
  }
  mirror.known_hosts = QUORATE_TRY(AboutField("host_key", KnownHostsOf(wanted.host_key)));
  const KeyPair key = QUORATE_TRY(
      wanted.private_key.empty() ? MakeKeyPair()
                                 : AboutField("private_key", AdoptKeyPair(wanted.private_key)));
  mirror.credential = key.private_file;
  mirror.public_key = fmt::format("{} quorate-mirror-{}", key.public_line, mirror.name);
  return Ok();
}

// Returns NewMirror::credential for HTTP. `stored` is USER:PASSWORD, TOKEN: or empty.
Result<std::string> CredentialAfter(const std::string& stored, const MirrorChange& change,
                                    const service::RemoteAccess& access, bool may_keep) {
  const std::string user = stored.substr(0, stored.find(':'));
  const bool has_password = stored.size() > user.size() + 1;
  const std::string in_url = PercentDecodeLeniently(access.user_info);
  if (change.credential) {
    const std::string& given = *change.credential;
    const bool is_token = !given.empty() && !given.contains(':');
    return is_token && may_keep && has_password && in_url.empty() ? user + ":" + given : given;
  }
  const bool url_has_new = !in_url.empty() && (in_url != user || !has_password);
  if (stored.empty() || url_has_new) {
    return std::string();
  }
  if (!may_keep) {
    return FieldError("credential",
                      "the stored credential is not sent to this new URL; give it again with "
                      "\"credential\", or remove it with "
                      "\"credential\": null");
  }
  return stored;
}

}  // namespace

Result<access::Mirror> Define(const NewMirror& wanted) {
  constexpr std::int64_t kEveryUsual = 300;
  constexpr std::int64_t kEveryMax = std::int64_t{30} * 86'400;
  const service::RemoteAccess access = QUORATE_TRY(ParseMirrorUrl(wanted.url));
  QUORATE_TRY(CheckRefPatterns(wanted.refs));
  const std::string name = QUORATE_TRY(AboutField("name", access::ParseName(wanted.name)));
  access::Mirror mirror{.id = NewRandomId(),
                        .name = name,
                        .pushes = wanted.pushes,
                        .url = access.url,
                        .refs = wanted.refs,
                        .every_seconds = wanted.every_seconds.value_or(kEveryUsual),
                        .skips_lfs = wanted.skips_lfs};
  if (mirror.every_seconds < 1 || mirror.every_seconds > kEveryMax) {
    return FieldError("every_seconds", "the interval of a mirror is between 1 second and 30 days");
  }
  if (mirror.refs.empty()) {
    mirror.refs = {"refs/heads/*", "refs/tags/*"};
  }
  QUORATE_TRY(access.scheme == "ssh" ? DefineSsh(wanted, access, mirror)
                                     : DefineHttp(wanted, access, mirror));
  return mirror;
}

Result<access::Mirror> Redefine(access::Mirror mirror, const MirrorChange& change,
                                bool may_reuse_credential) {
  NewMirror wanted{.name = mirror.name,
                   .url = change.url.value_or(mirror.url),
                   .refs = change.refs.value_or(mirror.refs),
                   .every_seconds = change.every_seconds.value_or(mirror.every_seconds),
                   .credential = change.credential.value_or(""),
                   .private_key = change.private_key.value_or(""),
                   .skips_lfs = change.skips_lfs.value_or(mirror.skips_lfs)};
  const service::RemoteAccess before = QUORATE_TRY(ParseMirrorUrl(mirror.url));
  const service::RemoteAccess after = QUORATE_TRY(ParseMirrorUrl(wanted.url));
  const bool may_keep = may_reuse_credential || after.url == mirror.url;
  wanted.host_key = change.host_key.value_or(IsSameServer(before, after) ? mirror.known_hosts : "");
  if (before.scheme != "ssh" && after.scheme != "ssh") {
    wanted.credential = QUORATE_TRY(
        CredentialAfter(mirror.credential, change, after, may_keep && IsSameServer(before, after)));
  }
  const access::Mirror fresh = QUORATE_TRY(Define(wanted));
  // Define() would trim a stored password that ends with a space.
  const bool keeps_password = !wanted.credential.empty() && !change.credential;
  const bool keeps_key =
      before.scheme == "ssh" && after.scheme == "ssh" && may_keep && !change.private_key;
  if (!keeps_password && !keeps_key) {
    mirror.credential = fresh.credential;
    mirror.public_key = fresh.public_key;
  }
  if (fresh.url != mirror.url || fresh.refs != mirror.refs) {
    mirror.stopped.clear();  // The next run judges the new source.
  }
  mirror.url = fresh.url;
  mirror.refs = fresh.refs;
  mirror.every_seconds = fresh.every_seconds;
  mirror.known_hosts = fresh.known_hosts;
  mirror.skips_lfs = fresh.skips_lfs;
  return mirror;
}

bool HasSameSettings(const access::Mirror& a, const access::Mirror& b) {
  return a.url == b.url && a.refs == b.refs && a.every_seconds == b.every_seconds &&
         a.credential == b.credential && a.known_hosts == b.known_hosts &&
         a.skips_lfs == b.skips_lfs;
}

bool IsPlainSshPath(std::string_view path) {
  return std::ranges::all_of(path, [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("._-/~+@").find(static_cast<char>(c)) != std::string_view::npos;
  });
}

Status CheckFitsWith(const std::vector<access::Mirror>& others, const access::Mirror& mirror) {
  constexpr std::size_t kMirrorsMax = 10;
  if (std::ranges::count(others, mirror.name, &access::Mirror::name) > 0) {
    return FieldError("name", fmt::format("there is a mirror {} already", mirror.name),
                      Code::kAlreadyExists);
  }
  for (const access::Mirror& other : others) {
    if (!other.pushes && !mirror.pushes) {
      return FieldError(
          "direction",
          fmt::format("a repository has one source, and the mirror {} pulls already", other.name));
    }
    if (other.pushes != mirror.pushes && other.url == mirror.url) {
      return FieldError(
          "url", fmt::format("the mirror {} uses this URL in the other direction; remove it first",
                             other.name));
    }
  }
  if (others.size() >= kMirrorsMax) {
    return Error(Code::kResourceExhausted,
                 fmt::format("a repository has at most {} mirrors", kMirrorsMax));
  }
  return Ok();
}

std::uint64_t NewRandomId() {
  std::uint64_t id = 0;
  const int filled = RAND_bytes(reinterpret_cast<unsigned char*>(&id), sizeof id);
  QUORATE_CHECK(filled == 1);
  return id | 1U;
}

}  // namespace quorate::mirror
