// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/hidden_words.h"
#include "shared/formats/kube/docker_view.h"
#include "shared/formats/kube/json.h"
#include "shared/protocol/planning/history.h"
#include "shared/protocol/planning/planner.h"

namespace qd::deploy {
namespace {

/// Whether it is a new Secret with a key of `old`, as when their service has been renamed.
bool succeeds(const QJsonObject &object, const QJsonObject &old, const QList<QJsonObject> &kept)
{
    const auto isOldKey = [data = kube::objectAt(old, "data")](const QString &key) {
        return data.contains(key);
    };
    return kube::stringAt(object, "kind") == u"Secret" &&
           std::ranges::count(kept, nameOf(object), nameOf) == 0 &&
           std::ranges::any_of(
               kube::objectAt(object, "data").keys() + kube::objectAt(object, "stringData").keys(),
               isOldKey);
}

} // namespace

Task<QList<QJsonObject>> keptSecrets(Target *cluster, Application application)
{
    QD_CO_TRY_ASSIGN(history, co_await readRevisions(cluster, application));
    if (!history->isEmpty())
        co_return QList<QJsonObject>();
    co_return co_await ownedObjects(cluster, application, "Secret");
}

QStringList
replacedSecretWarnings(const QList<QJsonObject> &kept, const QList<QJsonObject> &objects)
{
    QStringList warnings;
    for (const QJsonObject &secret : kept) {
        auto next = std::ranges::find(objects, nameOf(secret), nameOf);
        if (next == objects.end())
            next = std::ranges::find_if(
                objects, [&](const QJsonObject &each) { return succeeds(each, secret, kept); });
        if (next == objects.end() || kube::dockerview::Description::fromSecret(secret))
            continue; // no data depends on labels
        const kube::StringMap data = kube::stringMapAt(*next, "data");
        const kube::StringMap texts = kube::stringMapAt(*next, "stringData");
        const kube::StringMap old = kube::stringMapAt(secret, "data");
        QStringList keys = old.keys();
        keys.removeIf([&](const QString &key) {
            return key.startsWith(kHiddenWordPrefix) || // they shift with each edit of a command
                   old[key] == data.value(key, QString::fromLatin1(texts[key].toUtf8().toBase64()));
        });
        if (!keys.isEmpty())
            warnings += nameOf(secret) + " was kept with the volumes, and this replaces its " +
                        keys.join(", ") + "; their data may need the old values";
    }
    return warnings;
}

} // namespace qd::deploy
