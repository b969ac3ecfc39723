// The RPCs about tags.
#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "query/common/glob.h"
#include "query/history/object_lists.h"
#include "query/history/ref_list.h"
#include "query/history/revision.h"

namespace quorate::gitlab {
namespace {

constexpr std::string_view kTagFolder = "refs/tags/";

Status SetTag(query::Repo& repo, CommitFiller& filler, const query::Ref& ref, gitaly::Tag& out) {
  out.set_name(ref.name.substr(kTagFolder.size()));
  out.set_id(ref.id.ToHex());
  if (ref.peeled) {
    const query::Mailmap* const names = QUORATE_TRY(filler.mailmap());
    const query::TagText tag = QUORATE_TRY(query::ReadTag(repo, ref.id, names));
    const std::string_view message = tag.message.substr(0, tag.message.find_last_not_of('\n') + 1);
    out.set_message(std::string(message.substr(0, kMessageTextBytesMax)));
    out.set_message_size(std::ssize(message));
    out.set_signature_type(
        SignatureTypeOf(query::KindOfSignature(query::SplitSignedTag(tag.message).signature)));
    if (tag.tagger) {
      SetPerson(*tag.tagger, *out.mutable_tagger());
    }
  }
  const ObjectId target = ref.peeled.value_or(ref.id);
  return QUORATE_TRY(repo.ReadInfo(target)).type == ObjectType::kCommit
             ? filler.Fill(target, *out.mutable_target_commit())
             : Ok();
}

Status FindAllTags(Context& context, const gitaly::FindAllTagsRequest& request) {
  using Key = query::RefOrder::Key;
  static constexpr std::array kKeys = {Key::kName, Key::kCreatorDate, Key::kVersion};
  const query::RefQuery query{
      .patterns = {std::string(kTagFolder)},
      .order = QUORATE_TRY(OrderOf(kKeys, request.sort_by().key(), request.sort_by().direction())),
      .after = request.pagination_params().page_token()};
  CommitFiller filler(context.repo());
  Batch<gitaly::FindAllTagsResponse> batch(context);
  QUORATE_TRY(
      ListPage(context.repo(), query, LimitOf(request), [&](const query::Ref& ref) -> Status {
        gitaly::Tag& item = *batch->add_tags();
        QUORATE_TRY(SetTag(context.repo(), filler, ref, item));
        return batch.Added(item);
      }));
  return batch.Flush();
}

// The name is a pattern of `git tag --list`.
Status FindTag(Context& context, const gitaly::FindTagRequest& request) {
  QUORATE_TRY(CheckSet(request.tag_name(), "tag name"));
  const std::string pattern = std::string(kTagFolder) + request.tag_name();
  CommitFiller filler(context.repo());
  gitaly::FindTagResponse response;
  QUORATE_TRY(query::UntilEnough(context.repo().host().ForEachRef(
      query::LiteralPrefix(pattern), "", [&](const query::Ref& ref) -> Status {
        QUORATE_TRY(query::MatchesGlob(pattern, ref.name, {.paths = false})
                        ? SetTag(context.repo(), filler, ref, *response.mutable_tag())
                        : Ok());
        return response.has_tag() || query::IsLiteral(pattern) ? query::Enough()
                                                               : context.repo().Step();
      })));
  gitaly::FindTagError detail;
  detail.mutable_tag_not_found()->set_reference_name(pattern);
  return response.has_tag() ? context.Send(response)
                            : Refusal(StatusCode::kNotFound, "tag does not exist", detail);
}

Status GetTagMessages(Context& context, const gitaly::GetTagMessagesRequest& request) {
  for (const std::string& name : request.tag_ids()) {
    const ObjectId id = QUORATE_TRY(query::Require(context.repo(), name, ObjectType::kTag));
    const query::TagText tag = QUORATE_TRY(query::ReadTag(context.repo(), id, nullptr));
    gitaly::GetTagMessagesResponse response;
    response.set_tag_id(name);
    QUORATE_TRY(SendWithText(context, response, &gitaly::GetTagMessagesResponse::mutable_message,
                             tag.message));
  }
  return Ok();
}

Status GetTagSignatures(Context& context, const gitaly::GetTagSignaturesRequest& request) {
  QUORATE_TRY(CheckRevisions(request.tag_revisions(), {.pseudo = true}));
  const query::RevisionSet set =
      QUORATE_TRY(query::ParseRevisions(context.repo(), ListOf(request.tag_revisions())));
  Batch<gitaly::GetTagSignaturesResponse> batch(context);
  QUORATE_TRY(query::WalkTags(context.repo(), set, [&](const ObjectId& id) -> Status {
    const query::Signed parts =
        query::SplitSignedTag(QUORATE_TRY(context.repo().Read(id, ObjectType::kTag)).content);
    bool begun = false;
    return InPieces(parts.text, [&](std::string_view piece) {
      auto& item = *batch->add_signatures();
      if (!std::exchange(begun, true)) {
        item.set_tag_id(id.ToHex());
        item.set_signature(parts.signature);
      }
      item.set_content(piece.data(), piece.size());
      return batch.Added(item);
    });
  }));
  return batch.Flush();
}

}  // namespace

std::vector<Rpc> TagRpcs() {
  return {
      {"RefService/FindAllTags", Needs::kRead, Typed<FindAllTags>},
      {"RefService/FindTag", Needs::kRead, Typed<FindTag>},
      {"RefService/GetTagMessages", Needs::kRead, Typed<GetTagMessages>},
      {"RefService/GetTagSignatures", Needs::kRead, Typed<GetTagSignatures>},
  };
}

}  // namespace quorate::gitlab
