// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/member_pages.h"

#include "agent/store/etcd_api/event_json.h"
#include "agent/store/etcd_api/plain_answers.h"
#include "shared/base/json_text.h"

#include <charconv>

namespace qd::etcd {

using http::Answer;
using http::Method;
using http::Request;

namespace {

const QByteArray kJson = QByteArrayLiteral("Content-Type: application/json\r\n");
/// What is kept of each member is written down anew with each change of members.
constexpr qsizetype kMostUrls = 16;
constexpr qsizetype kMostUrl = 300;

/// The type as etcd compares it: in lower case only when parameters follow.
QByteArray bareType(const QByteArray &field)
{
    const qsizetype end = field.indexOf(';');
    return end < 0 ? field : field.left(end).toLower().trimmed();
}

/// Hex digits and nothing else, as Go reads them.
std::optional<quint64> idOf(QByteArrayView which)
{
    quint64 id = 0;
    const auto [end, problem] = std::from_chars(which.begin(), which.end(), id, 16);
    return problem == std::errc() && end == which.end() ? std::optional(id) : std::nullopt;
}

int statusOf(const Error &error)
{
    if (error.code == kPeerUrlExists)
        return 409;
    return error.code == code::badInput ? 400 : 500;
}

/// An answer may come after the pages: nothing of them is kept for it.
void refuse(const Answer &answer, const QByteArray &fields, const Error &error)
{
    const int status = statusOf(error);
    const QByteArray text = error.text().toUtf8();
    answer.send({status, fields, messageJson(status == 500 ? "etcdserver: " + text : text)});
}

/// Answers 204 once the change is there.
std::function<void(Result<void>)> whenDone(const Answer &answer, const QByteArray &fields)
{
    return [answer, fields](const Result<void> &done) {
        if (!done)
            return refuse(answer, fields, done.error());
        answer.send({204, fields, {}});
    };
}

} // namespace

Result<QList<Endpoint>> readPeerUrls(QByteArrayView json)
{
    QD_TRY_ASSIGN(document, parseJsonDocument(json.toByteArray()));
    const QJsonValue given = document->object().value(QLatin1String("peerURLs"));
    if (!document->isObject() || !(given.isArray() || given.isNull() || given.isUndefined()))
        return fail(code::badInput, QStringLiteral("json: expected {\"peerURLs\":[\"URL\",...]}"));
    QStringList urls;
    const QJsonArray all = given.toArray();
    for (const QJsonValue &each : all) {
        if (!each.isString())
            return fail(code::badInput, QStringLiteral("json: a peer URL must be a string"));
        urls.append(each.toString());
        if (urls.size() > kMostUrls || urls.last().size() > kMostUrl)
            return fail(
                code::badInput,
                QStringLiteral(
                    "a member can have at most %1 peer URLs, each of at most %2 characters")
                    .arg(kMostUrls)
                    .arg(kMostUrl));
    }
    return endpointsFromUrls(urls);
}

MemberPages::MemberPages(
    const ClusterInfo &cluster, MemberChanges &changes, const auth::Pages &auth)
    : m_cluster(cluster)
    , m_changes(changes)
    , m_auth(auth)
{
}

QByteArray MemberPages::fields() const
{
    return kJson + "X-Etcd-Cluster-Id: " + idText(m_cluster.clusterId()) + "\r\n";
}

void MemberPages::handle(const Request &request, QByteArrayView rest, const Answer &answer)
{
    while (rest.startsWith('/'))
        rest = rest.sliced(1);
    switch (request.method) {
    case Method::Get:
        return show(rest, answer);
    case Method::Post:
    case Method::Put:
    case Method::Delete:
        break;
    default:
        return answer.send(notAllowed("GET,POST,DELETE,PUT"));
    }
    const Call call{
        request.method,
        rest.toByteArray(),
        idOf(rest),
        bareType(request.field("Content-Type").toByteArray()),
        request.body.toByteArray(),
        answer};
    m_auth.forRoot(auth::Claim::of(request), answer, [this, call] { change(call); });
}

void MemberPages::show(QByteArrayView which, const Answer &answer) const
{
    const std::vector<ClusterInfo::Member> members = m_cluster.members();
    if (which.isEmpty())
        return answer.send({200, fields(), membersJson(members)});
    if (which != QByteArrayView("leader"))
        return answer.send({404, fields(), messageJson("Not found")});
    for (const ClusterInfo::Member &member : members) {
        if (member.id == m_cluster.leader())
            return answer.send({200, fields(), memberJson(member) + '\n'});
    }
    answer.send({503, fields(), messageJson("During election")});
}

void MemberPages::change(const Call &call)
{
    const bool adds = call.method == Method::Post;
    if (!adds && call.which.isEmpty())
        return call.answer.send(plainError(405, "Method Not Allowed"));
    if (!adds && !call.id) // before anybody looks at the body
        return noSuchMember(call.which, call.answer);
    if (call.method == Method::Delete)
        return remove(call);
    if (call.type != "application/json")
        return call.answer.send(
            {415, fields(),
             messageJson("Bad Content-Type " + call.type + ", accept application/json")});
    const auto peerUrls = readPeerUrls(call.body);
    if (!peerUrls)
        return refuse(call.answer, fields(), peerUrls.error());
    if (adds)
        add(*peerUrls, call);
    else
        move(*peerUrls, call);
}

void MemberPages::add(const QList<Endpoint> &peerUrls, const Call &call)
{
    m_changes.add(
        peerUrls,
        [answer = call.answer, fields = fields()](const Result<ClusterInfo::Member> &added) {
            if (!added)
                return refuse(answer, fields, added.error());
            answer.send({201, fields, memberJson(*added) + '\n'});
        });
}

void MemberPages::noSuchMember(const QByteArray &which, const Answer &answer) const
{
    answer.send({404, fields(), messageJson("No such member: " + which)});
}

/// Whether there is no such member; then it has been answered.
bool MemberPages::isMissing(const Call &call) const
{
    const quint64 id = *call.id;
    if (m_cluster.wasRemoved(id)) {
        call.answer.send({410, fields(), messageJson("Member permanently removed: " + idText(id))});
        return true;
    }
    const std::vector<ClusterInfo::Member> members = m_cluster.members();
    const bool missing = std::none_of(
        members.begin(), members.end(), [id](const auto &each) { return each.id == id; });
    if (missing)
        noSuchMember(idText(id), call.answer);
    return missing;
}

void MemberPages::move(const QList<Endpoint> &peerUrls, const Call &call)
{
    if (!isMissing(call))
        m_changes.move(*call.id, peerUrls, whenDone(call.answer, fields()));
}

void MemberPages::remove(const Call &call)
{
    if (!isMissing(call))
        m_changes.remove(*call.id, whenDone(call.answer, fields()));
}

} // namespace qd::etcd
