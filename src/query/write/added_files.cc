#include "query/write/added_files.h"

#include <fmt/format.h>

#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "query/files/attributes.h"
#include "query/files/blob.h"
#include "query/files/conversion.h"
#include "query/write/tree_editor.h"

namespace quorate::query {
namespace {

struct FileOrigin {
  std::string path;  // Before the actions.
  bool has_new_content = false;
};

// By the path after the actions. A later action may have deleted some.
std::map<std::string, FileOrigin> OriginsOfAdded(const std::vector<FileAction>& actions) {
  std::map<std::string, FileOrigin> origins;
  for (const FileAction& action : actions) {
    if (action.kind == FileAction::Kind::kMove) {
      const auto moved = origins.extract(action.from);
      origins[action.path] = moved ? moved.mapped() : FileOrigin{.path = action.from};
    }
    if (action.blob) {
      origins.try_emplace(action.path, FileOrigin{.path = action.path})
          .first->second.has_new_content = true;
    }
  }
  return origins;
}

class AddedFileConverter {
 public:
  AddedFileConverter(Repo& repo, const ObjectId& before, const ObjectId& after, AttributeUse use)
      : repo_(repo),
        use_(use),
        before_(before),
        former_attributes_(repo, before),
        attributes_(repo, after),
        editor_(repo, after),
        added_{.tree = after} {}

  Status Add(const std::string& path, const FileOrigin& origin) {
    Status done = Convert(path, origin);
    if (done || (done.error().code() != Code::kInvalidArgument &&
                 done.error().code() != Code::kResourceExhausted)) {
      return done;
    }
    if (use_ == AttributeUse::kApply) {
      return std::move(done).error().Wrap(fmt::format("'{}'", Printable(path)));
    }
    Warn(path,
         "is stored as it is, and its attributes could not be applied: " + done.error().message());
    return Ok();
  }

  Result<AddedFiles> Finish() {
    if (has_changed_) {
      added_.tree = QUORATE_TRY(editor_.Finish());
    }
    return std::move(added_);
  }

 private:
  Result<Conversion> ConversionOf(const std::string& path, const FileOrigin& origin) {
    Conversion wanted = Conversion::Of(QUORATE_TRY(attributes_.FindAll(path)));
    if (origin.has_new_content) {
      return wanted;
    }
    const Conversion former = Conversion::Of(QUORATE_TRY(former_attributes_.FindAll(origin.path)));
    // The output of a foreign filter is opaque, so no other attribute can be applied to it.
    if (wanted == former || (wanted.filter == former.filter && HasForeignFilter(wanted))) {
      return Conversion();
    }
    if (former.filter != wanted.filter && QUORATE_TRY(IsFiltered(path, former))) {
      return Error(
          Code::kInvalidArgument,
          fmt::format("it leaves filter={}, which the server cannot undo; send its content",
                      Printable(former.filter)));
    }
    wanted.encoding.clear();  // A blob does not have the encoding of a working tree.
    return wanted;
  }

  static bool HasForeignFilter(const Conversion& conversion) {
    return !conversion.filter.empty() && conversion.filter != "lfs";
  }

  // Returns nothing for a link, and for a file that a later action has deleted.
  Result<std::optional<Entry>> FindRegularFile(const std::string& path) {
    const std::optional<Entry> entry = QUORATE_TRY(editor_.Find(path));
    return entry && (entry->mode & git::kTypeMask) == git::kRegularMode ? entry : std::nullopt;
  }

  // Whether the blob at `path` is the output of the filter of `conversion`.
  Result<bool> IsFiltered(const std::string& path, const Conversion& conversion) {
    const std::optional<Entry> entry = QUORATE_TRY(FindRegularFile(path));
    if (!entry || conversion.filter != "lfs") {
      return entry && HasForeignFilter(conversion);
    }
    return git::ParseLfsPointer(
               QUORATE_TRY(ReadBlobStart(repo_, entry->id, git::kLfsPointerBytesEnd)))
        .has_value();
  }

  Status Convert(const std::string& path, const FileOrigin& origin) {
    const Conversion conversion = QUORATE_TRY(ConversionOf(path, origin));
    if (conversion == Conversion()) {
      return Ok();
    }
    const std::optional<Entry> entry = QUORATE_TRY(FindRegularFile(path));
    if (!entry) {
      return Ok();
    }
    if (HasForeignFilter(conversion)) {
      return Error(Code::kInvalidArgument,
                   fmt::format("it has filter={}, which the server cannot run{}",
                               Printable(conversion.filter),
                               use_ == AttributeUse::kApply
                                   ? "; push it with Git, or send what the filter makes of it "
                                     "with \"apply_attributes\": false"
                                   : ""));
    }
    // For the content, and the input and output of one step. Decoding needs more.
    const std::uint64_t copies = conversion.encoding.empty() ? 3 : 10;
    const std::uint64_t size = QUORATE_TRY(repo_.ReadInfo(entry->id)).size;
    const MemoryCharge paid = QUORATE_TRY(repo_.Charge(copies * size));
    const objects::SharedObject given = QUORATE_TRY(repo_.Read(entry->id, ObjectType::kBlob, paid));
    Converted converted = QUORATE_TRY(
        ConvertForBlob(conversion, given.content, [&] { return HadCrlf(origin.path); }));
    return converted.blob == given.content ? Ok() : Replace(*entry, std::move(converted));
  }

  Status Replace(Entry entry, Converted converted) {
    if (use_ == AttributeUse::kWarn) {
      Warn(entry.path,
           fmt::format("is stored as it is, but .gitattributes {}. Clones may show it "
                       "as modified; omit \"apply_attributes\"",
                       converted.lfs_file ? "puts it into LFS" : "asks for a conversion"));
      return Ok();
    }
    if (converted.lfs_file) {
      added_.lfs_files.push_back(
          {.path = entry.path, .pointer = *converted.lfs_file, .content = entry.id});
    }
    entry.id = QUORATE_TRY(repo_.objects().Write(ObjectType::kBlob, std::move(converted.blob)));
    has_changed_ = true;
    return editor_.Set(entry);
  }

  Result<bool> HadCrlf(const std::string& path) {
    const std::optional<Entry> entry = QUORATE_TRY(FindEntry(repo_, before_, path));
    if (!entry || !entry->is_blob()) {
      return false;
    }
    const std::uint64_t size = QUORATE_TRY(repo_.ReadInfo(entry->id)).size;
    CrlfTextDetector detector;
    QUORATE_TRY(StreamBlob(repo_, entry->id, size, size, [&detector](std::string_view bytes) {
      detector.Feed(bytes);
      return Ok();
    }));
    return detector.is_text_with_crlf();
  }

  void Warn(std::string_view path, std::string_view text) {
    added_.warnings.push_back(fmt::format("'{}' {}", Printable(path), text));
  }

  Repo& repo_;
  const AttributeUse use_;
  const ObjectId before_;
  Attributes former_attributes_;
  Attributes attributes_;
  TreeEditor editor_;
  AddedFiles added_;
  bool has_changed_ = false;
};

}  // namespace

Result<AddedFiles> ConvertAddedFiles(Repo& repo, const ObjectId& before, const ObjectId& after,
                                     const std::vector<FileAction>& actions, AttributeUse use) {
  AddedFileConverter converter(repo, before, after, use);
  for (const auto& [path, origin] : OriginsOfAdded(actions)) {
    QUORATE_TRY(repo.Step());
    QUORATE_TRY(converter.Add(path, origin));
  }
  return converter.Finish();
}

}  // namespace quorate::query
