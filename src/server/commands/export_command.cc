#include "server/commands/export_command.h"

#include <fmt/format.h>

#include <functional>
#include <memory>
#include <vector>

#include "exporter/archive_export.h"
#include "exporter/node_export.h"
#include "server/commands/export_printer.h"
#include "server/commands/offline_bucket.h"
#include "server/data/local_node.h"

namespace quorate::server {
namespace {

Status WithAdvice(const Status& end, const std::string& advice) {
  return end ? end : Status(Error(end.error().code(), end.error().message() + ". " + advice));
}

Status ExportFromNode(const ExportArguments& arguments, const exporter::ExportEnv& env) {
  const ArchiveArguments& source = arguments.source;
  if (!source.until.empty() || source.lsn != 0) {
    return Error(Code::kInvalidArgument,
                 fmt::format("--until and --lsn need an archive, and {} is a data directory",
                             source.archive.target));
  }
  exporter::StoppedData data;
  QUORATE_TRY(data.Open(source.archive.target, env.reporter));
  const auto destination =
      QUORATE_TRY(exporter::Destination::Open(arguments.to, data.ListFolders(), env));
  const auto run = arguments.set_aside ? exporter::ExportSetAside : exporter::ExportNode;
  const Status end = destination->Close(run(data, source.repository, *destination, env));
  return end || end.error().code() == Code::kNotFound
             ? end
             : WithAdvice(end, "Repeat the command to continue");
}

Status ExportMoment(const archive::ArchiveFiles& files, archive::Until until,
                    const ArchiveArguments& source, exporter::Destination& destination,
                    const exporter::ExportEnv& env) {
  if (!source.until.empty()) {
    const std::int64_t pinned = QUORATE_TRY(destination.PinMoment(source.until, until.unix_micros));
    if (pinned != until.unix_micros) {
      env.reporter.OnWarning(fmt::format(
          "continuing with the moment of the unfinished export, {} UTC", MomentText(pinned)));
    }
    until.unix_micros = pinned;
  }
  const archive::Contents contents = QUORATE_TRY(ChooseContents(files, until, source));
  const auto open_node = [&env](const std::string& data) -> Result<std::shared_ptr<cluster::Node>> {
    const std::shared_ptr<LocalNode> local =
        QUORATE_TRY(LocalNode::OpenScratch(data, env.scratch_files));
    return std::shared_ptr<cluster::Node>(local, &local->node());
  };
  return WithAdvice(
      exporter::ExportArchive(files, contents,
                              {.until = until,
                               .gives_up = source.skip_failing,
                               .is_partial = !source.repository.empty(),
                               .open_node = open_node},
                              destination, env),
      "Repeat the command to continue. If one repository fails each time, add --skip-failing");
}

Status ExportFromSource(const ExportArguments& arguments, const exporter::ExportEnv& env) {
  const std::string& source = arguments.source.archive.target;
  std::vector<std::string> folders;
  if (!archive::IsBucket(source)) {
    QUORATE_TRY(env.files.List(source));
    if (exporter::StoppedData::IsAt(source, env.files)) {
      return ExportFromNode(arguments, env);
    }
    if (!env.files.Exists(source + "/quorate-archive") && !env.files.Exists(source + "/server")) {
      return Error(Code::kNotFound, source + " is neither a data directory nor an archive");
    }
    folders = {source, source + "/repositories", source + "/lfs", source + "/server"};
  }
  if (arguments.set_aside) {
    return Error(Code::kInvalidArgument,
                 fmt::format("--set-aside needs a data directory, and {} is an archive", source));
  }
  const archive::Until until = QUORATE_TRY(UntilOf(arguments.source));
  const archive::ArchiveFiles files = QUORATE_TRY(OpenArchive(arguments.source, env.files));
  const auto destination = QUORATE_TRY(exporter::Destination::Open(arguments.to, folders, env));
  return destination->Close(ExportMoment(files, until, arguments.source, *destination, env));
}

}  // namespace

Status Export(const ExportArguments& arguments) {
  env::PosixFileSystem files;
  exporter::ScratchFileSystem scratch_files;
  env::PosixChildLauncher children;
  env::PosixRandom random;
  ExportPrinter printer(arguments.json);
  exporter::ExportEnv env{.files = files,
                          .scratch_files = scratch_files,
                          .children = children,
                          .random = random,
                          .reporter = printer};
  const std::unique_ptr<OfflineBucket> bucket =
      QUORATE_TRY(OfflineBucket::Open(arguments.source.config_file));
  if (bucket != nullptr) {
    env.fetch_from_bucket = std::bind_front(&OfflineBucket::Fetch, bucket.get());
  }
  const Status end = ExportFromSource(arguments, env);
  return printer.Finish(end, /*needs_all=*/!arguments.source.repository.empty());
}

}  // namespace quorate::server
