// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/users/users.h"

#include "console/cli/commands/cluster/user_applet.h"
#include "console/cli/core/table.h"
#include "console/cli/core/task_progress.h"
#include "shared/protocol/api/methods/invitations.h"

namespace qd::cli {
namespace {

Task<> inviteUser(Invocation &run)
{
    const auto ttl = secondsOf(run, "ttl");
    if (!ttl)
        co_return {};
    const Values &values = run.values();
    users::Request request{values.text("NAME"), "viewer", {}, *ttl, values.text("address")};
    request.role = values.has("role") ? values.text("role") : request.role;
    const QString connectedTo = users::addressOf(run.client());
    if (values.has("namespace"))
        request.namespaces = values.all("namespace").join(u',').split(u',');
    QD_CO_TRY_ASSIGN(invitation, co_await users::invite(run.client(), request, connectedTo));
    run.out().makePrivate();
    run.succeed(api::toMap(*invitation).toJsonObject(), invitation->text);
    co_return {};
}

/// Each column shows the field of its name.
template <class Row>
Task<> printGrants(Invocation &run, Task<api::Items<Row>> listing, QStringList columns)
{
    QD_CO_TRY_ASSIGN(rows, co_await listing);
    Table table(columns);
    for (const Row &row : rows->items) {
        QVariantMap fields = api::toMap(row).toVariantMap();
        fields["expires"] = row.expires.isValid() ? row.expires.toString(Qt::ISODate) : "never";
        fields["valid"] = row.valid ? "yes" : "no";
        QList<Cell> cells;
        for (const QString &column : std::as_const(columns))
            cells.append(fields[column.toLower()].toStringList().join(u','));
        table.add(cells);
    }
    run.json() ? run.out().json(api::toMap(*rows).toJsonObject()) : table.print(run.out());
    run.finish();
    co_return {};
}

Task<> printTokens(Invocation &run)
{
    const QStringList columns{"ID", "KIND", "NAME", "ROLE", "VALID", "EXPIRES"};
    return printGrants(run, fromFuture(run.call(api::kAccessTokens)), columns);
}

Task<> printUsers(Invocation &run)
{
    const QStringList columns{"NAME", "ROLE", "NAMESPACES", "VALID", "EXPIRES"};
    return printGrants(run, users::listConfined(run.client()), columns);
}

Task<> revokeUser(Invocation &run)
{
    const QString name = run.values().text("NAME");
    QD_CO_TRY(co_await users::revokeConfined(run.client(), name));
    run.succeed({{"revoked", name}}, "revoked " + name);
    co_return {};
}

} // namespace

Applet userApplet(const QString &example, const char *summary, Task<> (*task)(Invocation &))
{
    Applet applet;
    applet.words = ("access " + example).split(u' ').first(example.startsWith(u"sso ") ? 3 : 2);
    applet.summary = summary;
    applet.examples = QStringList{"qdctl access " + example};
    applet.run = [task](Invocation &run) {
        task(run).spawn(run.keep(std::make_unique<QObject>()), [&run](const Result<void> &result) {
            if (!result)
                run.fail(result.error());
        });
    };
    return applet;
}

QD_COMMAND(121)
QList<Applet> userApplets()
{
    Applet invite = userApplet("invite ann --role operator", "Invite a named user.", inviteUser);
    invite.details = "Prints an invitation for `qdctl pair`, or with --namespace a kubeconfig.";
    invite.options = {
        {"role", "ROLE", "default: viewer", {}, QStringList{"viewer", "operator", "admin"}},
        {"namespace", "NAME,...", "confine the user to these Kubernetes namespaces"},
        {"ttl", "TIME", "lifetime of the invitation (default: 24h) or the kubeconfig (90d)"},
        {"address", "ADDRESS", "a node, as the user reaches it (default: the connected one)"}};
    Applet revoke = userApplet("revoke-user ann", "Revoke a namespace user.", revokeUser);
    invite.arguments = revoke.arguments = {{"NAME", "the user's name"}};
    return {
        invite, userApplet("tokens", "List all tokens and unused invitations.", printTokens),
        userApplet("users", "List the users who are confined to namespaces.", printUsers), revoke};
}

} // namespace qd::cli
