#include "git/view.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "git/command.h"
#include "git/memory_settings.h"

namespace quorate::git {

namespace {

constexpr std::size_t kPendingBytesMax = 1 << 20;

constexpr std::string_view kPackedRefsHeader = "# pack-refs with: peeled fully-peeled sorted \n";

// The defaults, which the repository's configuration may change. Clients may ask for any object by
// its id. A client that saw an older or newer version of the references, on another node or in an
// earlier request, can then continue.
constexpr std::string_view kDefaults =
    "[uploadpack]\n"
    "\tallowFilter = true\n"
    "\tallowAnySHA1InWant = true\n"
    "[transfer]\n"
    "\tadvertiseObjectInfo = true\n";

constexpr std::string_view kFixedBody =
    "\tbare = true\n"
    "\tlogAllRefUpdates = false\n"
    "\thooksPath = /dev/null\n"
    "[gc]\n"
    "\tauto = 0\n"
    "[maintenance]\n"
    "\tauto = false\n"
    "[receive]\n"
    "\tautogc = false\n";

std::string RenderMemorySettings(const MemorySettings& settings) {
  std::string lines;
  for (const auto& [key, value] : settings) {
    const std::size_t dot = key.find('.');
    lines += "[" + key.substr(0, dot) + "]\n\t" + key.substr(dot + 1) + " = " + value + "\n";
  }
  return lines;
}

// Git uses the last value. So the repository's values override the defaults, and the fixed values
// override both.
std::string RenderConfig(const ViewOptions& options) {
  const ObjectFormat format = options.format;
  std::string config(kDefaults);
  config += RenderMemorySettings(options.for_scripts ? CacheSettings() : PackingSettings());
  config += RenderConfigEntries(options.config, options.for_scripts);
  config += "[core]\n\trepositoryFormatVersion = ";
  config += format == ObjectFormat::kSha1 ? "0\n" : "1\n";
  config += kFixedBody;
  if (format != ObjectFormat::kSha1) {
    config.append("[extensions]\n\tobjectFormat = ").append(FormatName(format)).append("\n");
  }
  return config;
}

bool IsPlainPath(std::string_view path) {
  return path.starts_with('/') && !path.contains('\n') && !path.contains('\0');
}

// Git accepts a directory as a repository only if HEAD has this form.
Result<std::string> RenderHead(const ViewOptions& options) {
  if (options.head_symref_target.empty()) {
    if (options.head_id.IsZero() || options.head_id.format() != options.format) {
      return Error(Code::kInvalidArgument, "HEAD of a view is neither symbolic nor an object");
    }
    return options.head_id.ToHex() + "\n";
  }
  if (!options.head_symref_target.starts_with("refs/") ||
      options.head_symref_target.contains('\n')) {
    return Error(Code::kInvalidArgument,
                 "HEAD of a view points at '" + Printable(options.head_symref_target) + "'");
  }
  return "ref: " + options.head_symref_target + "\n";
}

std::vector<std::string> EnvironmentOf(const UploadPackOptions& options) {
  return {
      // Points directly at the objects. With the view's alternates, Git would search one more
      // directory for every object.
      "GIT_OBJECT_DIRECTORY=" + options.objects_directory,
      "GIT_PROTOCOL=" + std::string(ProtocolVersionKey(options.version)),
  };
}

}  // namespace

Result<std::unique_ptr<ViewWriter>> ViewWriter::Create(env::FileSystem& files,
                                                       ViewOptions options) {
  if (!IsPlainPath(options.path) ||
      !std::ranges::all_of(options.objects_directories, IsPlainPath)) {
    return Error(Code::kInvalidArgument, "a view's paths must be absolute, without newlines");
  }
  std::unique_ptr<ViewWriter> writer(new ViewWriter(files, std::move(options)));
  QUORATE_TRY(writer->Begin());
  return writer;
}

ViewWriter::ViewWriter(env::FileSystem& files, ViewOptions options)
    : files_(files), options_(std::move(options)), temporary_(options_.path + ".tmp") {
}

ViewWriter::~ViewWriter() {
  if (!finished_) {
    packed_refs_.reset();
    // If the removal fails, the next start removes the directory with all views.
    const Status removed = files_.RemoveAll(temporary_);
    static_cast<void>(removed);
  }
}

Status ViewWriter::Begin() {
  const std::string head = QUORATE_TRY(RenderHead(options_));
  QUORATE_TRY(files_.RemoveAll(temporary_));
  QUORATE_TRY(files_.CreateDirectories(temporary_ + "/refs"));
  QUORATE_TRY(files_.CreateDirectories(temporary_ + "/objects/info"));
  QUORATE_TRY(files_.WriteFile(temporary_ + "/HEAD", head));
  QUORATE_TRY(files_.WriteFile(temporary_ + "/config", RenderConfig(options_)));
  std::string alternates;
  for (const std::string& directory : options_.objects_directories) {
    alternates += directory + "\n";
  }
  QUORATE_TRY(files_.WriteFile(temporary_ + "/objects/info/alternates", alternates));
  packed_refs_ = QUORATE_TRY(files_.NewFile(temporary_ + "/packed-refs"));
  pending_ = kPackedRefsHeader;
  return Ok();
}

Status ViewWriter::Add(const AdvertisedRef& ref) {
  QUORATE_CHECK(!finished_);
  QUORATE_CHECK(last_name_ < ref.name);  // packed-refs is marked "sorted", and Git relies on that.
  last_name_ = ref.name;
  if (!ref.symref_target.empty()) {
    return AddSymref(ref);
  }
  AppendHex(pending_, ref.id);
  pending_.push_back(' ');
  pending_.append(ref.name);
  pending_.push_back('\n');
  if (ref.peeled) {
    pending_.push_back('^');
    AppendHex(pending_, *ref.peeled);
    pending_.push_back('\n');
  }
  return pending_.size() < kPendingBytesMax ? Ok() : FlushPackedRefs();
}

// packed-refs cannot express symbolic references. They are few and become files.
Status ViewWriter::AddSymref(const AdvertisedRef& ref) {
  const std::string path = temporary_ + "/" + std::string(ref.name);
  QUORATE_TRY(files_.CreateDirectories(path.substr(0, path.rfind('/'))));
  return files_.WriteFile(path, "ref: " + std::string(ref.symref_target) + "\n");
}

Status ViewWriter::FlushPackedRefs() {
  Status written = packed_refs_->Append(pending_);
  pending_.clear();
  return written;
}

Status ViewWriter::Finish() {
  QUORATE_CHECK(!finished_);
  QUORATE_TRY(FlushPackedRefs());
  QUORATE_TRY(packed_refs_->Close());
  QUORATE_TRY(files_.Rename(temporary_, options_.path));
  finished_ = true;
  return Ok();
}

env::ChildOptions UploadPackCommand(const UploadPackOptions& options) {
  env::ChildOptions command = MakeCommand(
      {"-c", "safe.directory=*", "-c", "pack.threads=" + std::to_string(options.pack_threads)},
      EnvironmentOf(options));
  if (!options.pack_objects_hook.empty()) {
    // Git reads this variable from the command line only, not from the view's config.
    command.argv.insert(command.argv.end(),
                        {"-c", "uploadpack.packObjectsHook=" + options.pack_objects_hook});
  }
  command.argv.insert(command.argv.end(), {"upload-pack", "--strict"});
  if (options.stateless) {
    command.argv.emplace_back("--stateless-rpc");
  }
  if (options.advertise) {
    command.argv.emplace_back("--advertise-refs");
  }
  command.argv.push_back(options.view);
  command.environment.insert(command.environment.end(), options.extra_environment.begin(),
                             options.extra_environment.end());
  return command;
}

// Git converts no line ends in a file above the threshold, so the view's lower one would change the archive.
env::ChildOptions UploadArchiveCommand(const UploadPackOptions& options) {
  return MakeCommand({"-c", "safe.directory=*", "-c", kFixedAbbreviation, "-c",
                      "core.bigFileThreshold=512m", "upload-archive", options.view},
                     EnvironmentOf(options));
}

}  // namespace quorate::git
