#include "gitlab/schema.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "git/object/parsed_object.h"

namespace quorate::gitlab {
namespace {

namespace pb = google::protobuf;
using WireFormat = pb::internal::WireFormatLite;

// A FileDescriptorSet. The generated classes have no reflection, to save time in the build.
constexpr unsigned char kSchemaBytes[] = {
#include <gitaly/schema.inc>
};

class Schema {
 public:
  Schema() {
    pb::FileDescriptorSet files;
    const bool parsed = files.ParseFromArray(kSchemaBytes, sizeof(kSchemaBytes));
    QUORATE_CHECK(parsed);
    for (const pb::FileDescriptorProto& source : files.file()) {
      const pb::FileDescriptor* const file = pool_.BuildFile(source);
      QUORATE_CHECK(file != nullptr);
      for (int i = 0; i < file->service_count(); ++i) {
        Add(*file->service(i));
      }
    }
  }

  const pb::Descriptor* FindRequest(std::string_view rpc) const {
    const auto found = requests_.find(rpc);
    return found == requests_.end() ? nullptr : found->second;
  }

 private:
  void Add(const pb::ServiceDescriptor& service) {
    for (int i = 0; i < service.method_count(); ++i) {
      requests_.emplace(service.name() + "/" + service.method(i)->name(),
                        service.method(i)->input_type());
    }
  }

  pb::DescriptorPool pool_;
  std::map<std::string, const pb::Descriptor*, std::less<>> requests_;
};

// Skips over the bytes of texts and packs without copying them. Its steps return false to stop.
class UnknownPartSearch {
 public:
  explicit UnknownPartSearch(std::string_view bytes)
      : input_(reinterpret_cast<const std::uint8_t*>(bytes.data()),
               static_cast<int>(bytes.size())) {}

  std::set<std::string> Run(const pb::Descriptor& type) && {
    ScanMessage(type);
    return std::move(found_);
  }

 private:
  bool ScanMessage(const pb::Descriptor& type) {
    while (const std::uint32_t tag = input_.ReadTag()) {
      if (!ScanField(type, tag)) {
        return false;
      }
    }
    return input_.ConsumedEntireMessage();
  }

  bool ScanField(const pb::Descriptor& type, std::uint32_t tag) {
    const int number = WireFormat::GetTagFieldNumber(tag);
    const pb::FieldDescriptor* const field = type.FindFieldByNumber(number);
    const WireFormat::WireType form = WireFormat::GetTagWireType(tag);
    const bool has_length = form == WireFormat::WIRETYPE_LENGTH_DELIMITED;
    // The parser also drops a known number that arrives in another form.
    if (field == nullptr || (form != FormOf(*field) && !(has_length && field->is_packable()))) {
      return WireFormat::SkipField(&input_, tag) &&
             (type.IsReservedNumber(number) || Note("field", number, type.full_name()));
    }
    if (field->message_type() == nullptr && field->enum_type() == nullptr) {
      return WireFormat::SkipField(&input_, tag);
    }
    return has_length ? ScanNested(*field) : ScanEnum(*field);
  }

  // A message, or a packed list of enum values.
  bool ScanNested(const pb::FieldDescriptor& field) {
    int size = 0;
    if (!input_.ReadVarintSizeAsInt(&size) || size > input_.BytesUntilLimit()) {
      return false;
    }
    const auto [limit, levels_left] = input_.IncrementRecursionDepthAndPushLimit(size);
    bool goes_on = levels_left >= 0;
    while (goes_on && input_.BytesUntilLimit() > 0) {
      goes_on = field.enum_type() != nullptr ? ScanEnum(field) : ScanMessage(*field.message_type());
    }
    input_.PopLimit(limit);
    input_.DecrementRecursionDepth();
    return goes_on;
  }

  bool ScanEnum(const pb::FieldDescriptor& field) {
    std::uint32_t value = 0;
    return input_.ReadVarint32(&value) &&
           (field.enum_type()->FindValueByNumber(static_cast<int>(value)) != nullptr ||
            Note("value", static_cast<int>(value), field.full_name()));
  }

  static WireFormat::WireType FormOf(const pb::FieldDescriptor& field) {
    return WireFormat::WireTypeForFieldType(static_cast<WireFormat::FieldType>(field.type()));
  }

  bool Note(std::string_view kind, int number, std::string_view owner) {
    git::TakePrefix(owner, "gitaly.");
    found_.insert(fmt::format("{} {} of {}", kind, number, owner));
    return found_.size() < kUnknownPartsMax;
  }

  pb::io::CodedInputStream input_;
  std::set<std::string> found_;
};

}  // namespace

std::set<std::string> FindUnknownParts(std::string_view rpc, std::string_view request) {
  static const Schema schema;
  const pb::Descriptor* const type = schema.FindRequest(rpc);
  return type == nullptr ? std::set<std::string>() : UnknownPartSearch(request).Run(*type);
}

}  // namespace quorate::gitlab
