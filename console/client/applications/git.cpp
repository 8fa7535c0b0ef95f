// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/applications/target.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"

namespace qd::applications {

using namespace kube;

namespace {

QJsonObject gitStateOf(const QString &ns, const QString &name, const StringMap &data)
{
    QJsonObject state{{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"data", toJsonObject(data)}};
    state["metadata"] = QJsonObject{{"namespace", ns}, {"name", gitStateName(name)}};
    setEntry(state, "metadata.annotations", deploy::kOwnerAnnotation, QString(ns + u'/' + name));
    return state;
}

/// Unlike the other operations, these also accept an application that does not exist yet.
Task<> locate(Target *target)
{
    const auto found = co_await findApplication(target);
    if (found || found.error().code != code::notFound)
        co_return found;
    co_return require(!target->ns.isEmpty(), found.error().text() + "; name it as NAMESPACE/NAME");
}

} // namespace

Response follow(Target *target)
{
    QD_CO_TRY(co_await locate(target));
    const api::AppRepository request{
        target->ns,
        target->name,
        target->text("repository"),
        target->text("ref"),
        target->text("path"),
        target->text("schedule"),
        target->text("secret")};
    QD_CO_TRY(require(isDnsLabel(request.name), "Invalid name; expected a-z, 0-9 and -"));
    QD_CO_TRY(require(
        request.repository.startsWith(u"http"), "Enter the repository's http or https URL"));
    QD_CO_TRY(require(target->group.source != u"helm", "A Helm release cannot follow Git"));
    QJsonObject home{{"apiVersion", "v1"}, {"kind", "Namespace"}};
    setAt(home, "metadata.name", request.ns);
    const kubeclient::WriteOptions options{.force = true};
    const auto stored = co_await target->client.getStored(home, request.ns); // may be forbidden
    if (!stored && hasReason(stored.error(), "NotFound"))
        QD_CO_TRY(co_await target->client.create(home, options));
    const QJsonObject state = gitStateOf(request.ns, request.name, {{"attempts", "0"}});
    QD_CO_TRY(co_await target->client.apply(state, options));
    QD_CO_TRY(co_await target->call(api::kAppFollow, request));
    co_return messageOf(QObject::tr("%1 follows %2").arg(target->key(), request.repository));
}

Response unfollow(Target *target)
{
    QD_CO_TRY(co_await locate(target));
    const api::AppRepository request{target->ns, target->name};
    QD_CO_TRY(co_await target->call(api::kAppFollow, request));
    co_return messageOf(QObject::tr("%1 no longer follows Git").arg(target->key()));
}

} // namespace qd::applications
