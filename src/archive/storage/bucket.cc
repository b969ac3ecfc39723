#include "archive/storage/bucket.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <pugixml.hpp>
#include <sstream>
#include <utility>

#include "archive/storage/bucket_requests.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kScheme = "s3://";
// The protocol allows 10,000 parts of 5 MiB to 5 GiB, and files of 5 TiB.
constexpr std::size_t kPartsMax = 10'000;
constexpr std::uint64_t kPartBytesMin = 16 << 20;
constexpr std::uint64_t kPartBytesMax = 1 << 30;

// kUnavailable unless `body` is XML with this root. A proxy may answer with a page of its own.
Result<pugi::xml_node> ParseAnswer(const std::string& body, std::string_view root,
                                   pugi::xml_document& document) {
  const bool is_xml = document.load_buffer(body.data(), body.size());
  const std::string name = document.document_element().name();
  // `rclone serve s3` names one of its answers without "Result".
  if (!is_xml || (name != root && name + "Result" != root)) {
    return AsBucketFailure(
        Error(Code::kUnavailable,
              fmt::format("the response of the bucket is not XML with the root {}", root)));
  }
  return document.document_element();
}

// Sends a file in parts, if it is larger than one. Cloudflare R2 demands that all but the last have the same size.
class Upload {
 public:
  // `estimate` must outlive this object.
  Upload(BucketRequests& requests, std::string key, const Storage::EstimateBytes& estimate)
      : requests_(requests), key_(std::move(key)), estimate_(estimate) {}

  Status Append(std::string_view bytes) {
    if (part_bytes_ == 0 && part_.size() + bytes.size() >= kPartBytesMin) {
      part_bytes_ = PartBytesFor(QUORATE_TRY(estimate_()));
      part_.reserve(part_bytes_);
    }
    while (part_bytes_ > 0 && part_.size() + bytes.size() >= part_bytes_) {
      const std::size_t space = part_bytes_ - part_.size();
      part_ += bytes.substr(0, space);
      bytes.remove_prefix(space);
      QUORATE_TRY(SendPart());
    }
    part_ += bytes;
    return Ok();
  }

  Status Finish(bool replaces) {
    if (id_.empty()) {
      QUORATE_TRY(requests_.Send(
          {.method = "PUT", .key = key_, .body = part_, .unless_exists = !replaces}));
      return Ok();
    }
    if (!part_.empty()) {
      QUORATE_TRY(SendPart());
    }
    const std::string list = ListOfParts();
    const Result<BucketAnswer> completed =
        requests_.Send({.method = "POST",
                        .key = key_,
                        .query = {{"uploadId", id_}},
                        .body = list,
                        .of_upload = true,
                        .late_answer = "CompleteMultipartUpload"});
    // The upload is gone, too, if an earlier attempt has completed it and its answer was lost.
    const bool done =
        completed || (completed.error().code() == Code::kNotFound && QUORATE_TRY(Exists()));
    return done ? Ok() : Status(OfUpload(completed.error()));
  }

  void Abandon() {
    if (!id_.empty()) {
      const auto ignored =
          requests_.Send({.method = "DELETE", .key = key_, .query = {{"uploadId", id_}}});
      static_cast<void>(ignored);
    }
  }

 private:
  // The bucket has dropped the upload, so the next attempt begins a new one. No file of the archive is missing.
  static Error OfUpload(const Error& error) {
    return error.code() == Code::kNotFound
               ? AsBucketFailure(Error(Code::kUnavailable, error.message()))
               : error;
  }

  std::string ListOfParts() const {
    pugi::xml_document document;
    pugi::xml_node list = document.append_child("CompleteMultipartUpload");
    for (std::size_t i = 0; i < etags_.size(); ++i) {
      pugi::xml_node part = list.append_child("Part");
      part.append_child("PartNumber").text() = std::to_string(i + 1).c_str();
      part.append_child("ETag").text() = fmt::format("\"{}\"", etags_[i]).c_str();
    }
    std::ostringstream text;
    document.save(text, "", pugi::format_raw | pugi::format_no_declaration);
    return text.str();
  }

  Result<bool> Exists() {
    const BucketAnswer answer = QUORATE_TRY(
        requests_.Send({.method = "GET", .query = {{"list-type", "2"}, {"prefix", key_}}}));
    pugi::xml_document document;
    return QUORATE_TRY(ParseAnswer(answer.body, "ListBucketResult", document))
               .child("Contents")
               .child_value("Key") == key_;
  }

  Status SendPart() {
    if (etags_.size() == kPartsMax) {
      return Error(
          Code::kResourceExhausted,
          fmt::format("{} does not fit into {} parts of {} bytes", key_, kPartsMax, part_bytes_));
    }
    if (id_.empty()) {
      const BucketAnswer begun =
          QUORATE_TRY(requests_.Send({.method = "POST", .key = key_, .query = {{"uploads", ""}}}));
      pugi::xml_document document;
      id_ = QUORATE_TRY(ParseAnswer(begun.body, "InitiateMultipartUploadResult", document))
                .child_value("UploadId");
      if (id_.empty()) {
        return AsBucketFailure(
            Error(Code::kUnavailable, "the bucket begins a multipart upload without an id"));
      }
    }
    const Result<BucketAnswer> sent = requests_.Send(
        {.method = "PUT",
         .key = key_,
         .query = {{"partNumber", std::to_string(etags_.size() + 1)}, {"uploadId", id_}},
         .body = part_,
         .of_upload = true});
    if (!sent) {
      return OfUpload(sent.error());
    }
    etags_.push_back(sent->etag);
    part_.clear();
    return Ok();
  }

  BucketRequests& requests_;
  const std::string key_;
  const Storage::EstimateBytes& estimate_;
  std::size_t part_bytes_ = 0;  // 0 while the file is smaller than any part.
  std::string part_;
  std::string id_;  // Empty: the file fits into one part so far.
  std::vector<std::string> etags_;
};

class Bucket final : public Storage {
 public:
  Bucket(std::string address, std::string prefix, std::string url, BucketOptions options,
         env::FileSystem& files, std::stop_token cancelled)
      : address_(std::move(address)),
        prefix_(std::move(prefix)),
        requests_(std::move(url), std::move(options), files, std::move(cancelled)) {}

  const std::string& address() const override { return address_; }

  Status Write(const std::string& name,
               const std::function<Status(const Append&)>& write) override {
    return WriteLarge(
        name, []() -> Result<std::uint64_t> { return std::uint64_t{0}; }, write);
  }

  Status WriteLarge(const std::string& name, const EstimateBytes& estimate,
                    const std::function<Status(const Append&)>& write) override {
    return Put(name, estimate, /*replaces=*/false, write);
  }

  Status Replace(const std::string& name, const EstimateBytes& estimate,
                 const std::function<Status(const Append&)>& write) override {
    return Put(name, estimate, /*replaces=*/true, write);
  }

  Status Read(const std::string& name, const Append& sink) const override {
    QUORATE_TRY(requests_.Send({.method = "GET", .key = prefix_ + name, .sink = sink}));
    return Ok();
  }

  Result<std::string> ReadRange(const std::string& name, std::uint64_t offset,
                                std::size_t size) const override {
    std::string bytes;
    bytes.reserve(size);
    const auto take = [&](std::string_view piece) -> Status {
      if (bytes.size() + piece.size() > size) {
        return AsBucketFailure(
            Error(Code::kInvalidArgument, "the service ignores the range of a request"));
      }
      bytes += piece;
      return Ok();
    };
    QUORATE_TRY(requests_.Send({.method = "GET",
                                .key = prefix_ + name,
                                .sink = take,
                                .from_byte = offset,
                                .end_byte = offset + size}));
    return bytes;
  }

  Result<std::string> SignLink(const std::string& name, std::chrono::sys_seconds now,
                               std::chrono::seconds lifetime) const override {
    return requests_.SignLink(prefix_ + name, now, lifetime);
  }

  Status Remove(const std::string& name) override {
    const Result<BucketAnswer> removed =
        requests_.Send({.method = "DELETE", .key = prefix_ + name});
    return removed || removed.error().code() == Code::kNotFound ? Ok() : Status(removed.error());
  }

  // A bucket whose versioning is suspended still has the earlier versions. One that never had it reports no status.
  Result<bool> KeepsVersions() const override {
    const BucketAnswer answer = QUORATE_TRY(
        requests_.Send({.method = "GET", .query = {{"versioning", ""}}, .is_urgent = true}));
    pugi::xml_document document;
    const std::string_view status =
        QUORATE_TRY(ParseAnswer(answer.body, "VersioningConfiguration", document))
            .child_value("Status");
    return !status.empty() && status != "Disabled";
  }

  // The bucket's own rules remove the parts of an unfinished upload.
  Status RemoveUnfinished(const std::string& /*subfolder*/) override { return Ok(); }

  Result<std::vector<ListedFile>> List(const std::string& subfolder,
                                       Sizes /*sizes*/) const override {
    return ListAfter(subfolder, "");
  }

  Result<std::vector<ListedFile>> ListAfter(const std::string& subfolder,
                                            const std::string& after) const override {
    std::string folder = prefix_ + subfolder;
    if (!subfolder.empty() && !folder.ends_with('/')) {
      folder += '/';
    }
    std::vector<ListedFile> names;
    const auto add = [&](std::string_view key, std::uint64_t bytes) {
      key.remove_prefix(std::min(folder.size(), key.size()));
      if (key = key.substr(0, key.find('/')); !key.empty()) {
        names.push_back({.name = std::string(key), .bytes = bytes});
      }
    };
    std::string page;
    do {
      std::vector<std::pair<std::string, std::string>> query;
      if (!page.empty()) {
        query.emplace_back("continuation-token", page);
      }
      query.insert(query.end(), {{"delimiter", "/"}, {"list-type", "2"}, {"prefix", folder}});
      if (page.empty() && !after.empty()) {
        query.emplace_back("start-after", folder + after);
      }
      const BucketAnswer answer = QUORATE_TRY(requests_.Send({.method = "GET", .query = query}));
      pugi::xml_document document;
      const pugi::xml_node listing =
          QUORATE_TRY(ParseAnswer(answer.body, "ListBucketResult", document));
      for (const pugi::xml_node& file : listing.children("Contents")) {
        add(file.child_value("Key"), file.child("Size").text().as_ullong());
      }
      for (const pugi::xml_node& common : listing.children("CommonPrefixes")) {
        add(common.child_value("Prefix"), 0);
      }
      page = listing.child_value("NextContinuationToken");
      if (page.empty() && listing.child("IsTruncated").text().as_bool()) {
        return AsBucketFailure(
            Error(Code::kInvalidArgument, "the service cannot continue a listing (ListObjectsV2)"));
      }
    } while (!page.empty());
    std::ranges::sort(names, {}, &ListedFile::name);
    return names;
  }

 private:
  Status Put(const std::string& name, const EstimateBytes& estimate, bool replaces,
             const std::function<Status(const Append&)>& write) {
    Upload upload(requests_, prefix_ + name, estimate);
    const auto fill = [&]() -> Status {
      QUORATE_TRY(write([&upload](std::string_view bytes) { return upload.Append(bytes); }));
      return upload.Finish(replaces);
    };
    Status filled = fill();
    if (!filled) {
      upload.Abandon();
    }
    return filled;
  }

  const std::string address_;
  const std::string prefix_;         // Empty, or with a final slash.
  mutable BucketRequests requests_;  // Safe from any thread.
};

std::string OrVariable(const std::string& given, const char* name, const char* otherwise = "") {
  const std::string value = given.empty() ? EnvironmentVariable(name) : given;
  return value.empty() ? otherwise : value;
}

}  // namespace

// Half of the parts are spare, for encryption and a low estimate.
std::uint64_t PartBytesFor(std::uint64_t file_bytes) {
  constexpr std::uint64_t kStep = 1 << 20;
  const std::uint64_t steps = file_bytes / (kPartsMax / 2) / kStep + 1;
  return std::clamp(steps * kStep, kPartBytesMin, kPartBytesMax);
}

bool IsBucket(std::string_view target) {
  return target.starts_with(kScheme);
}

Result<std::unique_ptr<Storage>> OpenBucket(const std::string& target, const BucketOptions& options,
                                            env::FileSystem& files, std::stop_token cancelled) {
  const std::string path = target.substr(kScheme.size());
  const std::string bucket = path.substr(0, path.find('/'));
  std::string prefix = path.substr(std::min(bucket.size() + 1, path.size()));
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_';
  };
  if (bucket.empty() || !std::ranges::all_of(bucket, allowed)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{}: a bucket is named like s3://backups/quorate", target));
  }
  if (!prefix.empty() && !prefix.ends_with('/')) {
    prefix += '/';
  }
  BucketOptions complete = options;
  complete.region = OrVariable(options.region, "AWS_REGION", "us-east-1");
  complete.ca_file = OrVariable(options.ca_file, "AWS_CA_BUNDLE");
  if (!complete.ca_file.empty() && !files.Exists(complete.ca_file)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the CA file {} does not exist", complete.ca_file));
  }
  std::string url =
      QUORATE_TRY(UrlOfBucket(bucket, OrVariable(options.endpoint, "AWS_ENDPOINT_URL"),
                              complete.region, options.addressing));
  return std::unique_ptr<Storage>(std::make_unique<Bucket>(
      target, std::move(prefix), std::move(url), std::move(complete), files, std::move(cancelled)));
}

Result<std::string> UrlOfBucket(const std::string& bucket, std::string endpoint,
                                const std::string& region, const std::string& addressing) {
  if (!addressing.empty() && addressing != "path" && addressing != "virtual") {
    return Error(
        Code::kInvalidArgument,
        fmt::format("the addressing of a bucket is \"path\" or \"virtual\", not '{}'", addressing));
  }
  // The certificate of AWS does not cover a name with dots, and a host name has no underscore.
  const bool in_host = addressing.empty()
                           ? endpoint.empty() && bucket.find_first_of("._") == std::string::npos
                           : addressing == "virtual";
  if (endpoint.empty()) {
    endpoint = fmt::format("https://s3.{}.amazonaws.com", region);
  }
  if (!endpoint.starts_with("http://") && !endpoint.starts_with("https://")) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' is not an http:// or https:// URL of a service", endpoint));
  }
  const std::size_t host = endpoint.find("//") + 2;
  while (endpoint.size() > host && endpoint.ends_with('/')) {
    endpoint.pop_back();
  }
  return in_host ? endpoint.insert(host, bucket + ".") : endpoint + "/" + bucket;
}

}  // namespace quorate::archive
