// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/manifest_draft.h"

#include "console/models/common/manifest_text.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "shared/os/text_file.h"

namespace qd::models {
namespace {

constexpr int kSyntaxCheckDelayMs = 400;
constexpr int kMaxWriteAttempts = 5;

QString manifestName(const QJsonObject &object)
{
    return kube::stringAt(object, "kind").toLower() + u'/' +
           kube::stringAt(object, "metadata.name");
}

bool isOwnershipConflict(const Error &error)
{
    return kube::hasReason(error, "Conflict") && error.text().contains("Apply failed");
}

} // namespace

ManifestDraft::ManifestDraft(QObject *parent)
    : QObject(parent)
{
    m_syntaxTimer.setSingleShot(true);
    m_syntaxTimer.setInterval(kSyntaxCheckDelayMs);
    connect(&m_syntaxTimer, &QTimer::timeout, this, [this] {
        const auto manifests = parse();
        setStage(m_stage, manifests ? Error() : manifests.error());
    });
}

void ManifestDraft::setModel(PodsModel *model)
{
    m_model = model;
    if (!model)
        return;
    // The text stays, but a review holds for one cluster only.
    connect(model, &PodsModel::connectionChanged, this, [this] {
        m_original = {};
        if (m_stage != Closed)
            isModified() ? keepEditing() : close();
    });
}

void ManifestDraft::open(const QString &key)
{
    if (!m_model || (m_stage != Closed && isModified()))
        return;
    m_original = m_model->find(key);
    m_namespace = m_model->scope().split(u',', Qt::SkipEmptyParts).value(0, "default");
    m_title = m_original.isEmpty() ? tr("New manifest (default namespace: %1)").arg(m_namespace)
                                   : tr("Edit %1").arg(manifestName(m_original));
    m_initialText = m_original.isEmpty() ? QString() : kube::toYaml(editablePart(m_original));
    // The text control turns no-break spaces into spaces, which must not count as an edit.
    m_text = m_initialText.replace(QChar::Nbsp, u' ');
    m_original = parse().value_or(QList<QJsonObject>()).value(0);
    if (const auto *const kind = m_model->chosenKind();
        key.isEmpty() && kind && kind->verbs.contains("create"))
        m_text = m_initialText = QStringLiteral("apiVersion: %1\nkind: %2\nmetadata:\n  name: ")
                                     .arg(kind->type.apiVersion(), kind->type.kindName);
    Q_EMIT textChanged();
    setStage(Editing);
}

void ManifestDraft::openFile(const QUrl &url)
{
    const QString title = tr("Cannot open %1").arg(url.fileName());
    if (m_stage != Closed && isModified())
        return Q_EMIT m_model->failed(title, tr("Apply or discard the current manifest first."));
    const auto text = readTextFile(url.toLocalFile(), kube::kMaxManifestBytes);
    if (!text)
        return Q_EMIT m_model->failed(title, text.error().text());
    if (const int line = firstNonUtf8Line(*text); line > 0)
        return Q_EMIT m_model->failed(title, tr("Line %1 is not valid UTF-8.").arg(line));
    open({});
    setText(QString::fromUtf8(*text));
}

void ManifestDraft::setText(const QString &text)
{
    if (std::exchange(m_text, text) == text)
        return;
    if (m_busy || m_stage == Reviewing)
        keepEditing();
    m_syntaxTimer.start();
    if (!std::exchange(m_marks, {}).isEmpty()) // their lines may have moved
        Q_EMIT changed();
    Q_EMIT textChanged();
}

void ManifestDraft::keepEditing()
{
    setStage(Editing);
}

void ManifestDraft::close()
{
    m_text = m_initialText = {};
    m_original = {};
    setStage(Closed);
    Q_EMIT textChanged();
}

void ManifestDraft::review(bool force)
{
    m_force = force;
    run(true);
}

void ManifestDraft::apply()
{
    if (m_stage == Reviewing)
        run(false);
}

Result<QList<QJsonObject>> ManifestDraft::parse()
{
    const auto documents = kube::parseYamlDocuments(m_text.toUtf8());
    QList<QJsonObject> manifests;
    for (const QJsonObject &document : documents.value_or(QList<QJsonObject>())) {
        const bool isList = document.value("kind") == QLatin1String("List");
        manifests += isList ? kube::objectsAt(document, "items") : QList<QJsonObject>{document};
    }
    return documents ? Result<QList<QJsonObject>>(manifests) : documents;
}

void ManifestDraft::run(bool dryRun, int attempt)
{
    if (m_busy || m_stage == Closed)
        return;
    const auto manifests = parse();
    if (!manifests)
        return setStage(Editing, manifests.error());
    if (manifests->isEmpty())
        return setStage(Editing, fail(code::badInput, tr("The text contains no object.")).value());
    if (!m_model || !m_model->client())
        return setStage(
            Editing, fail(code::unreachable, tr("Not connected to a cluster.")).value());
    setStage(m_stage);
    m_busy = true;
    Q_EMIT changed();
    const QString what = manifests->size() == 1 ? manifestName(manifests->first())
                                                : tr("%1 objects").arg(manifests->size());
    m_task = submit(*m_model->client(), *manifests, dryRun)
                 .spawn(this, [=, this](const Result<void> &result) {
                     // A status update between our read and our write is a conflict too.
                     if (!result && kube::hasReason(result.error(), "Conflict") &&
                         !isOwnershipConflict(result.error()) && attempt < kMaxWriteAttempts) {
                         m_busy = false;
                         return run(dryRun, attempt + 1);
                     }
                     if (!result)
                         return setStage(Editing, result.error());
                     if (dryRun)
                         return setStage(Reviewing);
                     Q_EMIT m_model->done(tr("Applied %1").arg(what));
                     close();
                 });
}

Task<> ManifestDraft::submit(kubeclient::Client client, QList<QJsonObject> manifests, bool dryRun)
{
    QList<QJsonObject> stored;
    for (const QJsonObject &manifest : std::as_const(manifests)) {
        if (kube::stringAt(manifest, "metadata.name").isEmpty())
            co_return fail(code::badInput, tr("Each object needs a metadata.name."));
        const auto live = co_await client.getStored(manifest, m_namespace);
        if (!live && !kube::hasReason(live.error(), "NotFound"))
            co_return fail(live.error());
        stored.append(live.value_or(QJsonObject()));
    }
    if (!dryRun && !std::ranges::equal(stored, m_reviewed, {}, editablePart, editablePart))
        co_return fail(code::conflict, tr("The object changed after the review. Review it again."));
    QVariantList diff;
    QStringList warnings;
    QStringList newNamespaces;
    for (qsizetype index = 0; index < manifests.size(); ++index) {
        const QJsonObject &manifest = manifests.at(index);
        m_submitted = manifest;
        auto written = co_await write(client, manifest, stored.at(index), dryRun);
        if (!written && dryRun && kube::hasReason(written.error(), "NotFound") &&
            newNamespaces.contains(kube::stringAt(manifest, "metadata.namespace"))) {
            const QString why =
                tr("%1 is not validated, because its namespace does not exist yet.");
            written = kubeclient::Written{manifest, QStringList(why.arg(manifestName(manifest)))};
        }
        if (!written && !dryRun && index > 0)
            co_return fail(written.error().during(
                tr("Applied %1 of %2 objects").arg(index).arg(manifests.size())));
        QD_CO_TRY(written);
        if (manifest.value("kind") == QLatin1String("Namespace"))
            newNamespaces.append(kube::stringAt(manifest, "metadata.name"));
        const QList<DiffLine> lines = diffObjects(stored.at(index), written->object);
        if (std::ranges::any_of(
                lines, [](const DiffLine &line) { return line.kind != DiffLine::Same; })) {
            diff.append(QVariantMap{
                {"kind", "same"},
                {"before", ""},
                {"after", ""},
                {"text", "# " + manifestName(manifest)}});
            diff += toRows(folded(lines));
        }
        warnings += written->warnings;
    }
    m_reviewed = stored;
    m_diff = diff;
    m_warnings = warnings;
    co_return {};
}

/// An edit changes only what the user changed, on top of the current object.
Task<kubeclient::Written> ManifestDraft::write(
    const kubeclient::Client &client, const QJsonObject &manifest, const QJsonObject &live,
    bool dryRun) const
{
    const kubeclient::WriteOptions options{m_namespace, dryRun, m_force};
    if (live.isEmpty() || m_original.isEmpty() ||
        ObjectSummary::keyOf(live) != ObjectSummary::keyOf(m_original))
        return client.apply(manifest, options);
    return client.replace(mergeEdits(m_original, manifest, live), options);
}

void ManifestDraft::setStage(Stage stage, const Error &error)
{
    m_syntaxTimer.stop();
    m_stage = stage;
    m_busy = false;
    m_error = error.text();
    m_marks = error.code.isEmpty() ? QVariantList() : errorMarks(error, m_text, m_submitted);
    m_conflict = isOwnershipConflict(error);
    m_task.cancel();
    Q_EMIT changed();
}

} // namespace qd::models
