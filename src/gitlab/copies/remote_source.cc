#include "gitlab/copies/remote_source.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "service/import/pack_request.h"

namespace quorate::gitlab {
namespace {

class RemoteSource final : public service::ImportSource {
 public:
  RemoteSource(Context& context, RemoteServer server, gitaly::Repository repository)
      : context_(context), server_(std::move(server)), repository_(std::move(repository)) {}

  Status Open() {
    const auto answer = QUORATE_TRY(Ask<gitaly::ObjectFormatResponse>(
        "RepositoryService/ObjectFormat", About<gitaly::ObjectFormatRequest>()));
    format_ = answer.format() == gitaly::OBJECT_FORMAT_SHA256 ? git::ObjectFormat::kSha256
                                                              : git::ObjectFormat::kSha1;
    return Ok();
  }

  Result<git::ObjectFormat> Format() override { return format_; }

  Result<std::optional<git::ObjectId>> FindCommit(std::string_view revision) override {
    auto request = About<gitaly::FindCommitRequest>();
    request.set_revision(std::string(revision));
    const auto answer =
        QUORATE_TRY(Ask<gitaly::FindCommitResponse>("CommitService/FindCommit", request));
    return answer.commit().id().empty() ? std::nullopt
                                        : std::optional(QUORATE_TRY(IdOf(answer.commit().id())));
  }

  Result<bool> HasBranches() override {
    return QUORATE_TRY(
               Ask<gitaly::HasLocalBranchesResponse>("RepositoryService/HasLocalBranches",
                                                     About<gitaly::HasLocalBranchesRequest>()))
        .value();
  }

  Status ForEachRef(const std::string& prefix, const query::Visit<query::Ref>& visit) override {
    auto request = About<gitaly::ListRefsRequest>();
    request.add_patterns(prefix);
    RemoteCall call(context_, server_, "RefService/ListRefs", request);
    for (gitaly::ListRefsResponse answer; QUORATE_TRY(call.Receive(answer));) {
      for (const auto& ref : answer.references()) {
        const git::ObjectId id = QUORATE_TRY(IdOf(ref.target()));
        QUORATE_TRY(visit({.name = ref.name(), .id = id}));
      }
    }
    return Ok();
  }

  Result<std::string> HeadTarget() override {
    auto request = About<gitaly::FindDefaultBranchNameRequest>();
    request.set_head_only(true);
    return std::string(QUORATE_TRY(Ask<gitaly::FindDefaultBranchNameResponse>(
                                       "RefService/FindDefaultBranchName", request))
                           .name());
  }

  Status SendPack(const std::vector<git::ObjectId>& wants, query::Repo& target,
                  const query::Sink& pack) override {
    const std::string input = QUORATE_TRY(service::WritePackRequest(wants, target));
    auto request = About<gitaly::PostUploadPackWithSidechannelRequest>();
    request.set_git_protocol("version=2");
    RemoteCall call(context_, server_, "SmartHTTPService/PostUploadPackWithSidechannel", request);
    service::PackAnswer output(pack);
    QUORATE_TRY(call.UseSidechannel(
        input, [&output](std::string_view bytes) { return output.Feed(bytes); }));
    gitaly::PostUploadPackWithSidechannelResponse answer;
    QUORATE_TRY(call.ReceiveOnly(answer));
    return output.is_complete()
               ? Ok()
               : Error(Code::kInternal, server_.name + " has not sent a whole pack");
  }

 private:
  template <class Message>
  Message About() const {
    Message request;
    *request.mutable_repository() = repository_;
    return request;
  }

  template <class Answer>
  Result<Answer> Ask(std::string_view rpc, const google::protobuf::MessageLite& request) {
    Answer answer;
    QUORATE_TRY(RemoteCall(context_, server_, rpc, request).ReceiveOnly(answer));
    return answer;
  }

  Result<git::ObjectId> IdOf(std::string_view hex) const {
    const Result<git::ObjectId> id = ParseId(format_, hex);
    return id && !id->IsZero()
               ? id
               : Error(Code::kInternal, server_.name + " has sent a malformed object id");
  }

  Context& context_;
  const RemoteServer server_;
  const gitaly::Repository repository_;
  git::ObjectFormat format_ = git::ObjectFormat::kSha1;
};

}  // namespace

Result<std::unique_ptr<service::ImportSource>> OpenRemoteSource(
    Context& context, RemoteServer server, const gitaly::Repository& repository) {
  auto source = std::make_unique<RemoteSource>(context, std::move(server), repository);
  QUORATE_TRY(source->Open());
  return std::unique_ptr<service::ImportSource>(std::move(source));
}

}  // namespace quorate::gitlab
