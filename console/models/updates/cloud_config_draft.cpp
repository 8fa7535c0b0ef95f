// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/updates/cloud_config_draft.h"

#include "console/client/session/calls.h"
#include "console/models/common/value_text.h"
#include "shared/async/while_alive.h"
#include "shared/os/home_directory.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QFile>
#include <QRegularExpression>

namespace qd::models {
namespace {

constexpr int kCloudConfigDebounceMs = 300;
constexpr int kCloudConfigApplyDeadlineMs = 600'000;
constexpr qsizetype kMaxEditedUserDataBytes = 256 << 10;

/// Dashes and underscores are the same in a key, and list entries have no name.
QString normalizedKeyPath(QString path)
{
    return path.remove("[]").replace(u'_', u'-');
}

/// The keys that enclose the line at `position`, by indentation, and the line's own key.
QStringList yamlPathAt(const QString &text, int position)
{
    static const QRegularExpression pattern(R"(^([ \t]*(?:- +)?)(?:([\w-]+):)?)");
    const QStringList lines = text.left(text.indexOf(u'\n', position)).split(u'\n');
    QStringList path;
    qsizetype indent = std::numeric_limits<qsizetype>::max();
    for (auto line = lines.crbegin(); line != lines.crend(); ++line) {
        const QRegularExpressionMatch match = pattern.match(*line);
        const bool hasKey = match.capturedLength(2) > 0;
        if (match.capturedLength(1) >= indent || (!hasKey && line != lines.crbegin()))
            continue;
        indent = match.capturedLength(1);
        if (hasKey)
            path.prepend(normalizedKeyPath(match.captured(2)));
    }
    return path;
}

} // namespace

CloudConfigDraft::CloudConfigDraft(QObject *parent)
    : FeatureModel(parent)
    , m_debounce([this] { check(); }, kCloudConfigDebounceMs)
{
    connect(this, &CloudConfigDraft::nodeChanged, this, &CloudConfigDraft::scheduleCheck);
}

void CloudConfigDraft::setClient(session::Client *client)
{
    m_client = client;
    m_keys.clear();
    m_node.clear();
    Q_EMIT nodeChanged();
    if (client)
        connect(client, &session::Client::stateChanged, this, &CloudConfigDraft::scheduleCheck);
}

void CloudConfigDraft::setText(const QString &text)
{
    if (std::exchange(m_text, text) == text)
        return;
    Q_EMIT textChanged();
    scheduleCheck();
}

void CloudConfigDraft::scheduleCheck()
{
    ++m_revision;
    m_checkError.clear();
    m_checking = !m_text.isEmpty();
    if (m_checking) {
        m_debounce.start();
    } else {
        m_debounce.stop();
        m_findings.clear();
        m_steps.clear();
        m_appliesOnce = false;
    }
    Q_EMIT previewChanged();
}

void CloudConfigDraft::check()
{
    if (m_client == nullptr)
        return;
    if (m_keys.isEmpty()) {
        session::call(*m_client, api::kCloudConfigKeys)
            .then(whileAlive(this, [this](const Result<api::Items<api::CloudConfigKey>> &keys) {
                if (keys)
                    m_keys = keys->items;
            }));
    }
    session::call(*m_client, api::kCloudConfigPreview, {m_node, m_text})
        .then(whileAlive(
            this, [this, revision = m_revision](const Result<api::CloudConfigPreview> &preview) {
                if (revision != m_revision)
                    return;
                const QVariantMap lists =
                    preview ? api::toMap(*preview).toVariantMap() : QVariantMap();
                m_findings = lists.value("findings").toList();
                m_steps = lists.value("steps").toList();
                m_appliesOnce = preview && preview->appliesOnce;
                m_checkError = preview ? QString() : preview.error().text();
                m_checking = false;
                Q_EMIT previewChanged();
            }));
}

Result<void> CloudConfigDraft::load(const QByteArray &bytes, const QString &origin)
{
    if (bytes.size() > kMaxEditedUserDataBytes)
        return fail(code::limit, tr("The editor opens at most 256 KiB. Use qdctl cloud-config."));
    QD_TRY_ASSIGN(decoded, decodeText(bytes));
    if (!isText(*decoded))
        return fail(code::badInput, tr("The user data is not text. Unpack a gzip file first."));
    setText(QString::fromUtf8(*decoded));
    markSaved(QString::fromUtf8(*decoded), origin);
    return {};
}

void CloudConfigDraft::markSaved(const QString &text, const QString &origin)
{
    m_savedText = text;
    m_origin = origin;
    Q_EMIT textChanged();
}

void CloudConfigDraft::loadFromNode(const QString &name)
{
    if (m_client == nullptr)
        return;
    session::call(*m_client, api::kCloudConfigGet, {m_node})
        .then(whileAlive(
            this, [this, name, before = m_text](const Result<api::StoredCloudConfig> &stored) {
                const QString failure = tr("Cannot load the user data of %1").arg(name);
                if (!stored)
                    Q_EMIT failed(failure, stored.error().text());
                else if (stored->text.isEmpty())
                    Q_EMIT done(tr("%1 has no user data").arg(name));
                else if (m_text != before)
                    Q_EMIT failed(failure, tr("You edited the text while it was loading."));
                else if (const auto loaded = load(stored->text.toUtf8(), name + ':' + stored->path);
                         !loaded)
                    Q_EMIT failed(failure, loaded.error().text());
            }));
}

void CloudConfigDraft::saveToNode(const QString &id, const QString &name, bool apply)
{
    if (m_client == nullptr)
        return;
    const api::CloudConfigChange change{id, m_text, apply};
    session::call(*m_client, api::kCloudConfigSet, change, {kCloudConfigApplyDeadlineMs, {}})
        .then(whileAlive(
            this, [this, name, apply = change.apply,
                   text = change.text](const Result<api::CloudConfigOutcome> &stored) {
                if (!stored) {
                    Q_EMIT failed(
                        tr("Cannot set the user data of %1").arg(name), stored.error().text());
                    return;
                }
                if (!stored->appliedOnce)
                    markSaved(text, name + ':' + stored->path);
                if (text == m_text && !stored->findings.isEmpty()) {
                    m_findings = api::toMap(*stored).toVariantMap().value("findings").toList();
                    Q_EMIT previewChanged();
                }
                reportOutcome(*stored, name, apply);
            }));
}

void CloudConfigDraft::reportOutcome(
    const api::CloudConfigOutcome &outcome, const QString &name, bool apply)
{
    QString message = apply ? tr("Applied the user data on %1").arg(name)
                            : tr("Saved. %1 applies the user data at its next boot").arg(name);
    if (outcome.appliedOnce)
        message = tr("Applied the config on %1").arg(name);
    const auto warnings = std::ranges::count(
        outcome.findings, QStringLiteral("warning"), &api::CloudConfigFinding::severity);
    Q_EMIT done(warnings == 0 ? message : tr("%1. Warnings: %2").arg(message).arg(warnings));
}

QString CloudConfigDraft::openFile(const QString &path)
{
    const auto bytes = readFileBytes(expandHome(path), kMaxEditedUserDataBytes);
    const Result<void> loaded = bytes ? load(*bytes, path) : fail(bytes.error());
    if (!loaded)
        return loaded.error().text();
    m_file = path;
    Q_EMIT textChanged();
    return {};
}

QString CloudConfigDraft::saveFile(const QString &path, bool overwrite)
{
    const QString file = expandHome(path);
    const bool exists = QFile::exists(file);
    if (exists && !overwrite && path != m_file)
        return tr("%1 exists. Choose another name, or allow overwriting.").arg(path);
    // User data often contains secrets, so a new file is private.
    const auto mode = exists ? std::nullopt : std::optional<mode_t>(0600);
    if (const auto saved = replaceFile(file, m_text.toUtf8(), mode); !saved)
        return tr("Cannot write %1: %2").arg(path, saved.error().cause->text());
    m_file = path;
    markSaved(m_text, path);
    Q_EMIT done(tr("Saved %1").arg(path));
    return {};
}

QString CloudConfigDraft::helpAt(int position) const
{
    if (m_appliesOnce)
        return tr("Ignition and Butane: users, files, directories, links and units are supported.");
    for (QStringList parts = yamlPathAt(m_text, position);; parts.removeLast()) {
        const QString path = parts.join(u'.');
        const QString prefix = parts.isEmpty() ? QString() : path + u'.';
        QStringList children;
        QString description;
        for (const api::CloudConfigKey &key : m_keys) {
            const QString keyPath = normalizedKeyPath(key.path);
            if (keyPath.startsWith(prefix))
                children.append(key.path.section(u'.', parts.size(), parts.size()).remove("[]"));
            else if (keyPath == path && key.variable.isEmpty())
                description = tr("%1: %2").arg(key.path, key.type);
            else if (keyPath == path)
                description = tr("%1: %2, sets %3").arg(key.path, key.type, key.variable);
        }
        children.removeDuplicates();
        if (!children.isEmpty()) {
            return parts.isEmpty() ? tr("Top-level keys: %1").arg(children.join(", "))
                                   : tr("Keys of %1: %2").arg(path, children.join(", "));
        }
        if (!description.isEmpty() || parts.isEmpty())
            return description;
    }
}

} // namespace qd::models
