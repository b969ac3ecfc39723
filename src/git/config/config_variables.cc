#include "git/config/config_variables.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>

#include "base/bytes.h"
#include "base/to_utf8.h"
#include "git/config/config_value.h"
#include "git/object/fsck_levels.h"
#include "git/ref_name.h"
#include "git/rules/pattern_set.h"
#include "git/rules/push_rules.h"
#include "git/rules/ref_protection.h"

namespace quorate::git {
namespace {

enum class Type : std::uint8_t {
  kRefused,  // Cannot be set.
  kFree,     // Any text.
  kBool,
  kInteger,       // From `min` to `max`.
  kDenyAction,    // A boolean, or: ignore, warn, refuse.
  kUnborn,        // ignore, allow, advertise.
  kHiddenRef,     // A reference, perhaps with "!" and "^" in front.
  kFsckSeverity,  // error, warn, ignore.
  kSubject,       // A user or a group.
  kSigned,        // A boolean, or: verified.
  kSigner,        // A user or a group, but no keyword.
  kPattern,       // A regular expression.
  kEncoding,      // A name that iconv(3) knows.
};

// The program that obeys the variable.
enum class Reader : std::uint8_t {
  kServer,
  kUploadPack,  // `git upload-pack`, and perhaps the server too.
};

struct Variable {
  // Canonical. "section.*" stands for whatever begins like that and has no earlier row.
  std::string_view name;
  Type type;
  Reader reader = Reader::kServer;
  std::string_view why_refused{};  // Completes "NAME cannot be set: ".
  std::int64_t min = 0;
  std::int64_t max = std::numeric_limits<std::int64_t>::max();
};

constexpr Variable Obeyed(std::string_view name, Type type) {
  return {.name = name, .type = type};
}
constexpr Variable ForUploadPack(std::string_view name, Type type) {
  return {.name = name, .type = type, .reader = Reader::kUploadPack};
}
constexpr Variable Number(std::string_view name, Reader reader, std::int64_t min,
                          std::int64_t max) {
  return {.name = name, .type = Type::kInteger, .reader = reader, .min = min, .max = max};
}
constexpr Variable Refused(std::string_view name, std::string_view why) {
  return {.name = name, .type = Type::kRefused, .why_refused = why};
}

constexpr std::string_view kFsckPrefix = "receive.fsck.";
constexpr std::int64_t kInt32Max = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t kInt64Max = std::numeric_limits<std::int64_t>::max();

constexpr std::string_view kClient =
    "it has no meaning for a repository on a server; clients read it from their own configuration";
constexpr std::string_view kWorkTree =
    "it has no meaning for a repository on a server; it is about a working tree";
constexpr std::string_view kMachine =
    "it names a program, a file or a host, and a repository must not choose those of the server";
constexpr std::string_view kStorage =
    "it has no meaning here; the server stores and repacks repositories in its own way";
constexpr std::string_view kFixed = "it was fixed when the repository was created";
constexpr std::string_view kUnpackLimit =
    "the server decides it for all repositories, with limits.unpack_objects of its configuration";
constexpr std::string_view kNoHooks =
    "scripts are set for the whole server, with `quorate hook set`";
constexpr std::string_view kNotImplemented = "it is not implemented";
constexpr std::string_view kUnknown = "Git knows no such variable";

// The rows of one section are together, and the first match counts.
// docs/reference/repository_configuration.md lists the variables that work. A test compares the
// two, and also checks all names that the installed git knows.
constexpr auto kVariables = std::to_array<Variable>({
    // Variables that a server reads.
    Number("core.bigfilethreshold", Reader::kUploadPack, 0, kInt64Max),
    Number("core.compression", Reader::kUploadPack, -1, 9),
    Number("core.deltabasecachelimit", Reader::kUploadPack, 0, kInt64Max),
    Refused("core.alternaterefscommand", kMachine),
    Refused("core.askpass", kMachine),
    Refused("core.attributesfile", kMachine),
    Refused("core.bare", kFixed),
    Refused("core.commitgraph", kStorage),
    Refused("core.createobject", kStorage),
    Refused("core.editor", kMachine),
    Refused("core.excludesfile", kMachine),
    Refused("core.filesreflocktimeout", kStorage),
    Refused("core.fsmonitor", kMachine),
    Refused("core.fsync", kStorage),
    Refused("core.fsyncmethod", kStorage),
    Refused("core.fsyncobjectfiles", kStorage),
    Refused("core.gitproxy", kMachine),
    Refused("core.hookspath", kNoHooks),
    Refused("core.logallrefupdates", "every change is logged; see `quorate repo log`"),
    Refused("core.loosecompression", kStorage),
    Refused("core.multipackindex", kStorage),
    Refused("core.packedgitlimit", kStorage),
    Refused("core.packedgitwindowsize", kStorage),
    Refused("core.packedrefstimeout", kStorage),
    Refused("core.pager", kMachine),
    Refused("core.repositoryformatversion", kFixed),
    Refused("core.sharedrepository", kStorage),
    Refused("core.sshcommand", kMachine),
    Refused("core.worktree", kMachine),
    Refused("core.*", kWorkTree),

    Refused("extensions.*", kFixed),

    Obeyed("gui.encoding", Type::kEncoding),
    Refused("gui.*", kClient),

    Refused("http.getanyfile", "the dumb protocol is not served"),
    Refused("http.receivepack", kNotImplemented),
    Refused("http.uploadpack", kNotImplemented),
    Refused("http.*", kClient),

    Obeyed("lsrefs.unborn", Type::kUnborn),
    Refused("lsrefs.*", kUnknown),

    ForUploadPack("pack.allowpackreuse", Type::kBool),
    Number("pack.compression", Reader::kUploadPack, -1, 9),
    Number("pack.deltacachelimit", Reader::kUploadPack, 0, 65535),
    Number("pack.deltacachesize", Reader::kUploadPack, 0, kInt64Max),
    Number("pack.depth", Reader::kUploadPack, 0, 4095),
    ForUploadPack("pack.usebitmaps", Type::kBool),
    ForUploadPack("pack.usesparse", Type::kBool),
    Number("pack.window", Reader::kUploadPack, 0, kInt32Max),
    Number("pack.windowmemory", Reader::kUploadPack, 0, kInt64Max),
    Refused("pack.threads", "the server decides it for all repositories"),
    Refused("pack.*", kStorage),

    Obeyed("protect.*", Type::kSubject),

    Obeyed("pushrule.branch", Type::kPattern),
    Obeyed("pushrule.email", Type::kPattern),
    Obeyed("pushrule.forbiddenfile", Type::kPattern),
    Obeyed("pushrule.lfs", Type::kBool),
    Obeyed("pushrule.locks", Type::kBool),
    Number("pushrule.maxfilesize", Reader::kServer, 0, kInt64Max),
    Obeyed("pushrule.message", Type::kPattern),
    Obeyed("pushrule.signed", Type::kSigned),
    Obeyed("pushrule.signers", Type::kSigner),
    Refused("pushrule.*", "there is no such rule"),

    Obeyed("receive.advertiseatomic", Type::kBool),
    Obeyed("receive.advertisepushoptions", Type::kBool),
    Obeyed("receive.denydeletecurrent", Type::kDenyAction),
    Obeyed("receive.denydeletes", Type::kBool),
    Obeyed("receive.denynonfastforwards", Type::kBool),
    Obeyed("receive.fsckobjects", Type::kBool),
    Obeyed("receive.hiderefs", Type::kHiddenRef),
    Number("receive.maxinputsize", Reader::kServer, 0, kInt64Max),
    Refused("receive.autogc", kStorage),
    Refused("receive.certnonceseed", "signed pushes are not implemented"),
    Refused("receive.certnonceslop", "signed pushes are not implemented"),
    Refused("receive.denycurrentbranch", kWorkTree),
    Refused("receive.fsck.badreffiletype", kNotImplemented),
    Refused("receive.fsck.badrefname", kNotImplemented),
    Refused("receive.fsck.largepathname", kNotImplemented),
    Refused("receive.fsck.skiplist", kMachine),
    Obeyed("receive.fsck.*", Type::kFsckSeverity),
    Refused("receive.keepalive", "the server decides it for all repositories"),
    Refused("receive.procreceiverefs", kNoHooks),
    Refused("receive.shallowupdate", kNotImplemented),
    Refused("receive.unpacklimit", kUnpackLimit),
    Refused("receive.updateserverinfo", "the dumb protocol is not served"),
    Refused("receive.*", kUnknown),

    ForUploadPack("transfer.advertiseobjectinfo", Type::kBool),
    Obeyed("transfer.advertisesid", Type::kBool),
    Obeyed("transfer.fsckobjects", Type::kBool),
    ForUploadPack("transfer.hiderefs", Type::kHiddenRef),
    Refused("transfer.bundleuri", kNotImplemented),
    Refused("transfer.credentialsinurl", kClient),
    Refused("transfer.unpacklimit", kUnpackLimit),
    Refused("transfer.*", kUnknown),

    Refused("uploadarchive.*", "it would serve the objects of hidden references"),

    ForUploadPack("uploadpack.allowanysha1inwant", Type::kBool),
    ForUploadPack("uploadpack.allowfilter", Type::kBool),
    ForUploadPack("uploadpack.allowreachablesha1inwant", Type::kBool),
    ForUploadPack("uploadpack.allowtipsha1inwant", Type::kBool),
    ForUploadPack("uploadpack.hiderefs", Type::kHiddenRef),
    Number("uploadpack.keepalive", Reader::kUploadPack, 0, 86400),
    Refused("uploadpack.packobjectshook", kMachine),
    Refused("uploadpack.allowrefinwant", "Git's shallow clones fail with it"),
    Refused("uploadpack.allowsidebandall", kNotImplemented),
    Refused("uploadpack.blobpackfileuri", kNotImplemented),
    Refused("uploadpack.*", kUnknown),

    ForUploadPack("uploadpackfilter.allow", Type::kBool),
    ForUploadPack("uploadpackfilter.blob:limit.allow", Type::kBool),
    ForUploadPack("uploadpackfilter.blob:none.allow", Type::kBool),
    ForUploadPack("uploadpackfilter.combine.allow", Type::kBool),
    ForUploadPack("uploadpackfilter.object:type.allow", Type::kBool),
    ForUploadPack("uploadpackfilter.sparse:oid.allow", Type::kBool),
    ForUploadPack("uploadpackfilter.tree.allow", Type::kBool),
    Number("uploadpackfilter.tree.maxdepth", Reader::kUploadPack, 0, kInt64Max),
    Refused("uploadpackfilter.*", kUnknown),

    // The storage and maintenance of repositories.
    Refused("commitgraph.*", kStorage),
    Refused("feature.*", kStorage),
    Refused("gc.*", kStorage),
    Refused("maintenance.*", kStorage),
    Refused("reftable.*", kStorage),
    Refused("repack.*", kStorage),

    // Names of programs, files and hosts.
    Refused("alias.*", kMachine),
    Refused("include.*", kMachine),
    Refused("includeif.*", kMachine),
    Refused("safe.*", kMachine),
    Refused("trace2.*", kMachine),

    Refused("fsck.*", "git fsck reads it; for pushes there is receive.fsck"),
    Refused("hook.*", kNoHooks),
    Refused("gitlab.customhooks", "it holds programs, which only GitLab's token may set"),
    Refused("gitcvs.*", "CVS clients are not served"),
    Refused("tar.*", kMachine),

    // Checked out files and the commands that work on them.
    Refused("add.*", kWorkTree),
    Refused("am.*", kWorkTree),
    Refused("apply.*", kWorkTree),
    Refused("attr.*", kWorkTree),
    Refused("checkout.*", kWorkTree),
    Refused("clean.*", kWorkTree),
    Refused("commit.*", kWorkTree),
    Refused("filter.*", kWorkTree),
    Refused("fsmonitor.*", kWorkTree),
    Refused("index.*", kWorkTree),
    Refused("merge.*", kWorkTree),
    Refused("mergetool.*", kWorkTree),
    Refused("rebase.*", kWorkTree),
    Refused("rerere.*", kWorkTree),
    Refused("revert.*", kWorkTree),
    Refused("sequence.*", kWorkTree),
    Refused("sparse.*", kWorkTree),
    Refused("splitindex.*", kWorkTree),
    Refused("stash.*", kWorkTree),
    Refused("status.*", kWorkTree),
    Refused("submodule.*", kWorkTree),
    Refused("worktree.*", kWorkTree),

    // Clients and their users.
    Refused("advice.*", kClient),
    Refused("author.*", kClient),
    Refused("blame.*", kClient),
    Refused("branch.*", kClient),
    Refused("browser.*", kClient),
    Refused("bundle.*", kClient),
    Refused("clone.*", kClient),
    Refused("color.*", kClient),
    Refused("column.*", kClient),
    Refused("committer.*", kClient),
    Refused("completion.*", kClient),
    Refused("credential.*", kClient),
    Refused("credentialcache.*", kClient),
    Refused("credentialstore.*", kClient),
    Refused("diff.*", kClient),
    Refused("difftool.*", kClient),
    Refused("fastimport.*", kClient),
    Refused("fetch.*", kClient),
    Refused("format.*", kClient),
    Refused("gpg.*", kClient),
    Refused("grep.*", kClient),
    Refused("guitool.*", kClient),
    Refused("help.*", kClient),
    Refused("i18n.*", kClient),
    Refused("imap.*", kClient),
    Refused("init.*", kClient),
    Refused("instaweb.*", kClient),
    Refused("interactive.*", kClient),
    Refused("log.*", kClient),
    Refused("mailinfo.*", kClient),
    Refused("mailmap.*", kClient),
    Refused("man.*", kClient),
    Refused("notes.*", kClient),
    Refused("pager.*", kClient),
    Refused("pretty.*", kClient),
    Refused("promisor.*", kClient),
    Refused("protocol.*", kClient),
    Refused("pull.*", kClient),
    Refused("push.*", kClient),
    Refused("remote.*", kClient),
    Refused("remotes.*", kClient),
    Refused("sendemail.*", kClient),
    Refused("showbranch.*", kClient),
    Refused("ssh.*", kClient),
    Refused("tag.*", kClient),
    Refused("trailer.*", kClient),
    Refused("url.*", kClient),
    Refused("user.*", kClient),
    Refused("versionsort.*", kClient),
    Refused("web.*", kClient),
});

constexpr Variable kFree = {.name = "", .type = Type::kFree};

const Variable& Find(std::string_view name) {
  const auto matches = [name](const Variable& variable) {
    return variable.name.ends_with('*')
               ? name.starts_with(variable.name.substr(0, variable.name.size() - 1))
               : name == variable.name;
  };
  const auto* const found = std::ranges::find_if(kVariables, matches);
  return found == kVariables.end() ? kFree : *found;
}

// A value that could never match a reference is a mistake, such as refs/pull/*.
bool IsHiddenRef(std::string_view value) {
  for (const char sign : {'!', '^'}) {
    if (value.starts_with(sign)) {
      value.remove_prefix(1);
    }
  }
  while (value.ends_with('/')) {
    value.remove_suffix(1);
  }
  return value == "refs" || value == "HEAD" || IsValidRefName(value);
}

bool IsSubject(std::string_view value) {
  return !value.empty() && value.find_first_of(" ,/") == std::string_view::npos;
}

// Returns the value in Git's simplest spelling, or nullopt if it has the wrong type.
std::optional<std::string> Normalize(const Variable& variable, const std::string& value) {
  switch (variable.type) {
    case Type::kRefused:
      return std::nullopt;
    case Type::kFree:
      return value;
    case Type::kBool: {
      const std::optional<bool> parsed = ParseConfigBool(value);
      return parsed ? std::optional<std::string>(*parsed ? "true" : "false") : std::nullopt;
    }
    case Type::kInteger: {
      const std::optional<std::int64_t> parsed = ParseConfigInteger(value);
      return parsed && *parsed >= variable.min && *parsed <= variable.max
                 ? std::optional(std::to_string(*parsed))
                 : std::nullopt;
    }
    case Type::kDenyAction:
      return ParseConfigBool(value) || IsAnyOf(value, {"ignore", "warn", "refuse"})
                 ? std::optional(value)
                 : std::nullopt;
    case Type::kUnborn:
      return value == "ignore" || value == "allow" || value == "advertise" ? std::optional(value)
                                                                           : std::nullopt;
    case Type::kHiddenRef:
      return IsHiddenRef(value) ? std::optional(value) : std::nullopt;
    case Type::kSubject:
      return IsSubject(value) ? std::optional(value) : std::nullopt;
    case Type::kSigned:
      return ParseConfigBool(value) || value == kVerifiedLevel ? std::optional(value)
                                                               : std::nullopt;
    case Type::kSigner:
      return IsSubject(value) && !IsKeyword(value) ? std::optional(value) : std::nullopt;
    case Type::kPattern:
      return IsPattern(value) ? std::optional(value) : std::nullopt;
    case Type::kEncoding:
      // iconv skips other characters in a name.
      return std::ranges::all_of(value, [](char c) { return c > ' ' && c <= 'z'; }) &&
                     Transcoder::Open(value, "UTF-8")
                 ? std::optional(value)
                 : std::nullopt;
    case Type::kFsckSeverity:
      return value == "error" || value == "warn" || value == "ignore" ? std::optional(value)
                                                                      : std::nullopt;
  }
  return std::nullopt;
}

std::string DescribeType(const Variable& variable) {
  switch (variable.type) {
    case Type::kBool:
      return "true or false";
    case Type::kInteger:
      return "a number from " + std::to_string(variable.min) +
             (variable.max == kInt64Max ? " up" : " to " + std::to_string(variable.max)) +
             ", perhaps with k, m or g";
    case Type::kDenyAction:
      return "true, false, ignore, warn or refuse";
    case Type::kUnborn:
      return "ignore, allow or advertise";
    case Type::kHiddenRef:
      return "the name of a reference, which stands for all below it too, perhaps after '!' or '^'";
    case Type::kFsckSeverity:
      return "error, warn or ignore";
    case Type::kSubject:
      return "a user, a group, writers or nobody; give several values for several of them";
    case Type::kSigned:
      return "true, false or verified";
    case Type::kSigner:
      return "a user, a group or authenticated; give several values for several of them";
    case Type::kPattern:
      return "an extended regular expression";
    case Type::kEncoding:
      return "an encoding that `iconv --list` names, such as Shift_JIS, GBK or windows-1251";
    case Type::kRefused:
    case Type::kFree:
      break;
  }
  return "a text";
}

}  // namespace

Status CheckConfigValues(std::string_view name, const std::vector<std::string>& values) {
  const Variable& variable = Find(name);
  if (variable.type == Type::kRefused && !values.empty()) {
    return Error(Code::kInvalidArgument,
                 Printable(name) + " cannot be set: " + std::string(variable.why_refused));
  }
  if (variable.type == Type::kSubject && !values.empty()) {
    QUORATE_TRY(CheckProtectionName(name));
  }
  for (const std::string& value : values) {
    if (variable.type == Type::kFsckSeverity) {  // The table of fsck messages has the valid ids.
      QUORATE_TRY(
          FsckLevels().Apply({.id = Printable(name.substr(kFsckPrefix.size())), .level = value}));
    }
    if (!Normalize(variable, value)) {
      return Error(Code::kInvalidArgument, Printable(name) + " must be " + DescribeType(variable) +
                                               ", not '" + Printable(value) + "'");
    }
  }
  return Ok();
}

Status CheckConfigPatterns(std::string_view name, const std::vector<std::string>& values) {
  const Status compiled = Find(name).type == Type::kPattern ? PatternSet(values).Compile() : Ok();
  if (compiled) {
    return Ok();
  }
  const Code code = compiled.error().code();
  return Error(code == Code::kResourceExhausted ? Code::kInvalidArgument : code,
               Printable(name) + " cannot be set: " + compiled.error().message());
}

std::optional<std::string> ValueForUploadPack(std::string_view name, const std::string& value) {
  const Variable& variable = Find(name);
  return variable.reader == Reader::kUploadPack ? Normalize(variable, value) : std::nullopt;
}

bool IsForOtherPrograms(std::string_view name) {
  // Git LFS runs programs that its variables name, and a script may run Git LFS.
  return Find(name).type == Type::kFree && !name.starts_with("lfs.");
}

}  // namespace quorate::git
