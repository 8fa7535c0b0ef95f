// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/planning/passwords.h"

#include "shared/formats/kube/compose_pod.h"
#include "shared/protocol/application/databases.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/planning/history.h"

namespace qd::deploy {
namespace {

using applications::mainContainerOf;
using applications::Objects;
using kube::stringAt;

/// Empty unless the file is mounted from one of these Secrets.
QString mountedSecretText(const QJsonObject &workload, const Objects &sources, const QString &path)
{
    for (const QJsonObject &mount : kube::objectsAt(mainContainerOf(workload), "volumeMounts")) {
        const QString target = stringAt(mount, "mountPath");
        if (!isPathWithin(path, target))
            continue;
        for (const QJsonObject &volume : kube::objectsAt(podOf(workload), "spec.volumes")) {
            if (volume["name"] != mount["name"] || !volume.contains(u"secret"))
                continue;
            const QString file = QString(stringAt(mount, "subPath") + path.mid(target.size()))
                                     .section(u'/', 0, -1, QString::SectionSkipEmpty);
            QString key = file;
            for (const QJsonObject &item : kube::objectsAt(volume, "secret.items")) {
                if (stringAt(item, "path") == file)
                    key = stringAt(item, "key");
            }
            const QJsonObject secret = applications::twinIn(
                sources, referenceTo("Secret", {}, stringAt(volume, "secret.secretName")));
            const QByteArray encoded = kube::stringMapAt(secret, "data").value(key).toLatin1();
            return kube::stringMapAt(secret, "stringData")
                .value(key, QString::fromUtf8(QByteArray::fromBase64(encoded)));
        }
    }
    return {};
}

/// A server of one of the images, as far as a plan can see it.
struct DatabaseService {
    QJsonObject workload;
    bool isPostgres = false;
    api::DataDirectory data = {};
    QList<DatabaseLogin> logins = {};
    bool isChecked = true;

    bool hasDataOf(const DatabaseService &other) const
    {
        // PostgreSQL 18 expects its volume one level higher, so the paths need not be equal.
        const auto contains = [](const QString &outer, const QString &inner) {
            return isPathWithin(u'/' + inner, u'/' + outer) || outer.isEmpty();
        };
        return isPostgres == other.isPostgres && data.claim == other.data.claim &&
               data.nodePath == other.data.nodePath &&
               (contains(data.path, other.data.path) || contains(other.data.path, data.path));
    }
};

void readLogins(DatabaseService &service, const Objects &sources)
{
    const auto variables = applications::variablesOf(service.workload, sources);
    // As the images do: the first of the names that is set, itself or as a file.
    const auto read = [&](const QStringList &names) -> std::pair<QString, QString> {
        for (const QString &name : names) {
            const QString file = stringAt(variables.value(name + "_FILE"), "value");
            QString value = stringAt(variables.value(name), "value");
            if (!file.isEmpty())
                value = mountedSecretText(service.workload, sources, file);
            while (!file.isEmpty() && value.endsWith(u'\n'))
                value.chop(1);
            if (!value.isEmpty())
                return {file.isEmpty() ? name : name + "_FILE", value};
        }
        return {};
    };
    const auto add = [&](const QString &user, const QStringList &names) {
        if (const auto [variable, password] = read(names); !user.isEmpty() && !password.isEmpty())
            service.logins += DatabaseLogin{variable, user, password};
    };

    service.isChecked = read({kPasswordCheckVariable}).second != u"false";
    if (service.isPostgres) {
        const QString user = read({"POSTGRES_USER"}).second;
        add(user.isEmpty() ? "postgres" : user, {"POSTGRES_PASSWORD"});
    } else {
        add("root", {"MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD"});
        add(read({"MARIADB_USER", "MYSQL_USER"}).second, {"MARIADB_PASSWORD", "MYSQL_PASSWORD"});
    }
}

QList<DatabaseService> databaseServicesIn(const Objects &objects)
{
    QList<DatabaseService> services;
    for (const QJsonObject &workload : objects) {
        const auto server = databases::presumedServerOf(workload, objects);
        if (!server)
            continue;
        const QJsonObject pod = podOf(workload);
        const bool isCompose = !kube::composepod::serviceOf(pod).isEmpty();
        const QString ownClaim =
            isCompose ? kube::composepod::ownClaimPrefix(pod) + u'0' : QString();
        if (const auto data = databases::dataDirectoryOf(workload, *server, ownClaim)) {
            services += {workload, server->version.engine == databases::kPostgres, *data};
            readLogins(services.last(), objects);
        }
    }
    return services;
}

} // namespace

QString LoginChange::text() const
{
    return applications::serviceNameOf(workload) + " would not accept this " + login.variable +
           " for the user " + login.user + ", because a database keeps the logins of its data";
}

QList<LoginChange> changedLogins(const Objects &earlier, const Objects &next)
{
    const QList<DatabaseService> before = databaseServicesIn(earlier);
    QList<LoginChange> changes;
    for (const DatabaseService &service : databaseServicesIn(next)) {
        const auto old =
            std::ranges::find_if(before, std::bind_front(&DatabaseService::hasDataOf, &service));
        if (old == before.end() || !old->isChecked || !service.isChecked)
            continue;
        for (const DatabaseLogin &login : service.logins) {
            const auto had = std::ranges::find(old->logins, login.user, &DatabaseLogin::user);
            const bool isKnown = had != old->logins.end();
            if (!isKnown || had->password != login.password)
                changes += {login, isKnown, service.isPostgres, old->workload, service.data.claim};
        }
    }
    return changes;
}

Task<QList<LoginChange>> changedLogins(Target *cluster, Plan plan, Objects former)
{
    // The live objects count first, because a partial deployment records more than it applies.
    Objects live, next, workloads;
    for (const Change &change : std::as_const(plan.changes)) {
        live += change.before;
        if (change.action >= Change::Delete)
            continue;
        next += change.object;
        if (!podOf(change.object).isEmpty())
            workloads += change.object;
    }

    // A removal may have kept only the Secrets, which the new workloads then name.
    const QList<LoginChange> all = changedLogins(live + former + workloads, next);
    QList<LoginChange> changes;
    for (const LoginChange &each : all) {
        if (!each.claim.isEmpty()) {
            QD_CO_TRY_ASSIGN(
                claim,
                co_await cluster->find(referenceTo(kClaimKind, plan.application.ns, each.claim)));
            if (stringAt(*claim, "spec.volumeName").isEmpty())
                continue;
        }
        changes += each;
    }
    co_return changes;
}

QString outdatedPasswordsWarning(const QList<LoginChange> &changes)
{
    QStringList names;
    for (const LoginChange &each : changes) {
        if (each.replacesPassword)
            names += each.login.variable + " of " + applications::serviceNameOf(each.workload);
    }
    if (names.isEmpty())
        return {};
    return "The application has the earlier " + names.join(", ") +
           " again, which the database no longer accepts. Deploy a working version with the new "
           "password, or set the earlier one in the database";
}

} // namespace qd::deploy
