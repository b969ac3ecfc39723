#include "query/write/plain_mail.h"

#include <git2/buffer.h>
#include <git2/message.h>
#include <re2/re2.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <sstream>
#include <utility>

#include "base/text.h"
#include "git/object/libgit2.h"
#include "query/write/plain_diff.h"

namespace quorate::query {
namespace {

bool MatchesWhole(std::string_view text, const RE2& pattern) {
  return RE2::FullMatch({text.data(), text.size()}, pattern);
}

// Git splits a mailbox at some other lines that begin with "From ", too.
std::optional<std::string_view> TakeMail(std::string_view& mailbox) {
  static const RE2 separator("From [0-9a-f]{40,64} Mon Sep 17 00:00:00 2001");
  if (!MatchesWhole(mailbox.substr(0, mailbox.find('\n')), separator)) {
    return std::nullopt;
  }
  const std::string_view mail =
      mailbox.substr(0, std::min(mailbox.find("\nFrom "), mailbox.size() - 1) + 1);
  mailbox.remove_prefix(mail.size());
  return mail;
}

// Drops the statistics before the diff, and Git's version after it.
std::optional<std::string_view> DiffInPatch(std::string_view patch) {
  static const RE2 statistics("---\n( [^\n]*\n)*\n", RE2::Latin1);
  static const RE2 version("\n-- \n[0-9][^\n]*\n+", RE2::Latin1);
  const std::size_t begin = patch.find("\ndiff --git ") + 1;
  const std::size_t end = patch.rfind("\n-- \n");
  if (end == std::string_view::npos || end < begin ||
      !MatchesWhole(patch.substr(0, begin), statistics) ||
      !MatchesWhole(patch.substr(end), version)) {
    return std::nullopt;
  }
  return patch.substr(begin, end + 1 - begin);
}

// Versions of Git differ in whether they drop a full stop around a name.
bool IsPlainName(std::string_view name) {
  return !name.empty() && !name.starts_with('.') && !name.ends_with('.') &&
         name != "Mail System Internal Data";  // Git skips such a mail.
}

std::optional<Identity> AuthorInMail(std::string_view name, std::string_view email,
                                     std::string_view date) {
  static const RE2 date_form(
      R"(\w{3}, \d\d? \w{3} (19[89]|20\d)\d \d\d:\d\d:[0-5]\d [-+](0\d|1[0-4])[0-5]\d)");
  std::istringstream text{std::string(date)};
  std::chrono::sys_seconds time;
  std::chrono::minutes east{};
  if (!IsPlainName(name) || !IsPlainName(email) || !MatchesWhole(date, date_form) ||
      !std::chrono::from_stream(text, "%a, %d %b %Y %T %z", time,
                                static_cast<std::string*>(nullptr), &east)) {
    return std::nullopt;
  }
  return Identity{.name = std::string(name),
                  .email = std::string(email),
                  .seconds = time.time_since_epoch().count(),
                  .minutes_east = static_cast<int>(east.count())};
}

// Works like `git stripspace`. The library takes two more bytes for white space.
std::optional<std::string> CleanMailMessage(const std::string& message) {
  git::StartLibgit2();
  git_buf clean = GIT_BUF_INIT;
  std::optional<std::string> text;
  if (message.find_first_of(std::string_view("\0\f\v", 3)) == std::string::npos &&
      git_message_prettify(&clean, message.c_str(), 0, 0) == 0) {
    text.emplace(clean.ptr, clean.size);
  }
  git_buf_dispose(&clean);
  return text;
}

// Returns the lines "KEY: VALUE" that `git mailinfo` prints, or none if it fails or repeats a key.
Result<std::map<std::string, std::string>> AskMailinfo(Repo& repo, const MailScratch& scratch,
                                                       std::string_view mail) {
  constexpr std::size_t kSaidBytesMax = 64 << 10;
  std::string said;
  const GitOutcome outcome = QUORATE_TRY(repo.host().RunGit(
      {.arguments = {"mailinfo", scratch.folder + "/message", scratch.folder + "/patch"},
       .input = std::string(mail)},
      [&said](std::string_view bytes) {
        said += bytes.substr(0, kSaidBytesMax - said.size());
        return Ok();
      }));
  std::map<std::string, std::string> fields;
  bool is_plain = outcome.status == 0 && said.size() < kSaidBytesMax && !said.contains('\0');
  for (std::string_view rest = said; is_plain && !rest.empty();) {
    std::string_view line = TakeLine(rest);
    const std::string_view key = TakeLine(line, ' ');
    is_plain = fields.emplace(key, line).second;
  }
  return is_plain ? fields : std::map<std::string, std::string>();
}

Result<std::optional<ObjectId>> ApplyPlainMail(Repo& repo, const MailScratch& scratch,
                                               const ObjectId& parent, std::string_view mail,
                                               const Identity& committer) {
  const std::optional<ObjectId> declined;
  std::map<std::string, std::string> fields = QUORATE_TRY(AskMailinfo(repo, scratch, mail));
  const std::optional<Identity> author =
      AuthorInMail(fields["Author:"], fields["Email:"], fields["Date:"]);
  if (!author || fields["Subject:"].empty()) {
    return declined;
  }
  const MemoryCharge paid = QUORATE_TRY(repo.Charge(4 * mail.size()));
  const std::string patch = QUORATE_TRY(scratch.files.ReadFile(scratch.folder + "/patch"));
  const std::optional<std::string> message =
      CleanMailMessage(fields["Subject:"] + "\n\n" +
                       QUORATE_TRY(scratch.files.ReadFile(scratch.folder + "/message")));
  const std::optional<std::string_view> diff = DiffInPatch(patch);
  if (!message || !diff) {
    return declined;
  }
  const std::optional<ObjectId> tree =
      QUORATE_TRY(ApplyPlainDiff(repo, QUORATE_TRY(repo.ReadLinks(parent)).tree, *diff));
  if (!tree) {
    return declined;
  }
  return std::optional(QUORATE_TRY(WriteCommit(repo, {.tree = *tree,
                                                      .parents = {parent},
                                                      .author = *author,
                                                      .committer = committer,
                                                      .message = *message})));
}

}  // namespace

Result<std::optional<ObjectId>> ApplyPlainMails(Repo& repo, const MailScratch& scratch,
                                                const ObjectId& parent, std::string_view mailbox,
                                                const Identity& committer) {
  std::optional<ObjectId> tip = parent;
  do {
    const std::optional<std::string_view> mail = TakeMail(mailbox);
    tip = mail ? QUORATE_TRY(ApplyPlainMail(repo, scratch, *tip, *mail, committer)) : std::nullopt;
  } while (tip && !mailbox.empty());
  return tip;
}

}  // namespace quorate::query
