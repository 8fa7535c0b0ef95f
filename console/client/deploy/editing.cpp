// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/editing.h"

#include "console/client/compose/loader.h"
#include "console/client/deploy/logins.h"
#include "console/client/deploy/revisions.h"
#include "console/client/deploy/sources.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/status.h"

#include <QFileInfo>
#include <QProcessEnvironment>

namespace qd::deploy {

using kube::stringAt;

Result<ComposeSource> composeSource(const QJsonObject &input)
{
    ComposeSource source{{.name = stringAt(input, "name")}, compose::localFiles()};
    compose::Options &options = source.options;
    options.ns = stringAt(input, "namespace");
    options.profiles = stringAt(input, "profiles").replace(",", " ").split(" ", Qt::SkipEmptyParts);
    QD_TRY_ASSIGN(variables, parseVariables(input, "variables"));
    options.environment = *variables;
    options.environment.removeIf([](compose::Variables::iterator at) { return at->isEmpty(); });
    const QString text = stringAt(input, "compose");
    QD_TRY(require(text.size() <= compose::kMaxFileBytes, "The Compose text is too long"));
    const QFileInfo file(stringAt(input, "file"));
    if (file.filePath().isEmpty()) {
        QD_TRY(require(!text.trimmed().isEmpty(), "Paste a Compose file, or choose one"));
        source.files = compose::pastedFiles(text, options);
    } else {
        QD_TRY(require(
            file.isFile() || file.isDir(), "Cannot find " + file.filePath() + " on this computer"));
        options.directory = file.absoluteFilePath();
        if (!file.isDir())
            options.files += std::exchange(options.directory, file.absolutePath());
        for (const char *suffix : {".override.yaml", ".override.yml"}) {
            const QString other = file.absolutePath() + u'/' + file.completeBaseName() + suffix;
            if (options.files.size() == 1 && QFileInfo::exists(other))
                options.files += other;
        }
        if (kube::stringsAt(input, "files").value(0) ==
            file.filePath()) { // as qdctl was given them
            options.files = kube::stringsAt(input, "files");
            options.envFiles = kube::stringsAt(input, "envFiles");
        }
        const auto system = QProcessEnvironment::systemEnvironment();
        for (const QString &name : system.keys())
            options.environment.insert(name, options.environment.value(name, system.value(name)));
    }
    compose::Context context{options, source.files}; // the conversion reports its errors
    source.path = compose::locateProject(context).value(0);
    source.files.read = [read = source.files.read, first = source.path,
                         text](const QString &path, qsizetype maxBytes) -> Result<QByteArray> {
        return path == first && !text.isEmpty() ? text.toUtf8() : read(path, maxBytes);
    };
    return source;
}

Task<QJsonObject> inputToEdit(kubeclient::Client client, Application app)
{
    QD_CO_TRY_ASSIGN(history, co_await revisions(client, app));
    QJsonObject input = history->value(0).application.input;
    input["name"] = app.name;
    input["namespace"] = app.ns;
    const bool isHelm = app.source == u"helm";
    if (!isHelm && app.source != u"form")
        co_return input;
    const auto &type = kube::resourceOf(isHelm ? kube::Kind::Secret : kube::Kind::Deployment);
    const QString name = isHelm ? loginSecretName(app) : app.name;
    const auto live = co_await client.get(type, app.ns, name);
    if (!live && !kube::hasReason(live.error(), "NotFound"))
        co_return fail(live.error());
    if (isHelm) {
        input["logins"] = loginsIn(live.value_or(QJsonObject()));
        for (const Revision &revision : *history) { // a rollback or a failure has another note
            if (stringAt(input, "chart").isEmpty())
                input["chart"] = revision.application.note.section(": " + kChartNote, 1);
        }
    } else if (live) {
        input["replicas"] = QString::number(kube::integerAt(*live, "spec.replicas", 1));
    } else if (history->isEmpty()) {
        QD_CO_TRY_ASSIGN(claims, co_await ownedObjects(client, app, claimResource()));
        for (const QJsonObject &claim : *claims)
            restoreVolumeFields(input, claim);
    }
    co_return input;
}

Task<QString> whyNoNodeRunsPods(kubeclient::Client client)
{
    QList<QJsonObject> nodes;
    const auto isNew = [](const auto &node) {
        return kube::findCondition(node, "Ready").isEmpty();
    };
    // A cluster's first plan activates Kubernetes, and only then do its nodes register.
    for (int attempt = 0; attempt < 25; ++attempt) {
        auto listing = client.list(kube::resourceOf(kube::Kind::Node), {});
        const auto listed = co_await listing;
        if (!listed)
            co_return QString();
        nodes = listed->items;
        if (!nodes.isEmpty() && std::ranges::none_of(nodes, isNew))
            break;
        co_await sleepFor(std::chrono::milliseconds(200));
    }
    QStringList causes;
    for (const QJsonObject &node : nodes) {
        const QJsonObject ready = kube::findCondition(node, "Ready");
        QString cause;
        if (!ready.isEmpty() && stringAt(ready, "status") != u"True")
            cause = ready["message"].toString("not ready");
        else if (kube::boolAt(node, "spec.unschedulable"))
            cause = "cordoned";
        else
            co_return QString();
        causes += stringAt(node, "metadata.name") + ": " + cause;
    }
    co_return causes.mid(0, 3).join("; ");
}

} // namespace qd::deploy
