// SPDX-License-Identifier: GPL-3.0-or-later
#include "store_transfer.h"

#include "console/models/common/words.h"
#include "shared/async/while_alive.h"
#include "shared/os/home_directory.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QFile>

namespace qd::models {
namespace {

using State = session::ImportStep::State;

QString wholePath(const QString &path)
{
    const QString trimmed = path.trimmed();
    return expandHome(trimmed);
}

Tone::Value toneOf(State state)
{
    switch (state) {
    case State::New:
        return Tone::Good;
    case State::Changed:
        return Tone::Warn;
    case State::Blocked:
        return Tone::Bad;
    case State::Same:
        break;
    }
    return Tone::Neutral;
}

/// What went wrong; empty = nothing did.
QString writeFile(const QString &path, const QByteArray &text)
{
    const auto saved = replaceFile(path, text, 0600);
    return saved ? QString() : saved.error().cause->text();
}

} // namespace

StoreTransfer::StoreTransfer(QObject *parent)
    : QObject(parent)
{
}

void StoreTransfer::setClient(session::Client *client)
{
    m_client = client;
    forget();
}

void StoreTransfer::setBusy(bool busy)
{
    m_busy = busy;
    Q_EMIT changed();
}

void StoreTransfer::forget()
{
    ++m_round;
    m_planned = false;
    m_plan.clear();
    m_steps.clear();
    m_unshown = 0;
    m_trouble.clear();
    setBusy(false);
}

void StoreTransfer::refuse(const QString &trouble)
{
    forget();
    m_trouble = trouble;
    Q_EMIT changed();
}

QString StoreTransfer::suggestedPath(const QString &key) const
{
    const QString name = key.section(QLatin1Char('/'), -1).left(80);
    return QStringLiteral("~/%1.json").arg(name.isEmpty() ? QStringLiteral("store") : name);
}

void StoreTransfer::exportTo(const QString &path, const QString &key, bool includesSecrets)
{
    if (!m_client || m_busy)
        return;
    forget();
    setBusy(true);
    session::StoreGet request;
    request.key = key;
    request.recursive = true;
    request.quorum = true;
    session::ClusterApi(*m_client).storeRead(request).then(whileAlive(
        this, [this, key, includesSecrets, file = wholePath(path),
               round = m_round](const Result<session::StoreAnswer> &answer) {
            if (round != m_round)
                return;
            setBusy(false);
            const QString what = tr("Cannot export %1").arg(key);
            if (!answer) {
                Q_EMIT failed(what, answer.error().text());
                return;
            }
            const session::StoreFile exported = session::storeFileOf(*answer, includesSecrets);
            if (const QString why = writeFile(file, session::toText(exported)); !why.isEmpty())
                Q_EMIT failed(what, QStringLiteral("%1: %2").arg(file, why));
            else if (!exported.omittedSecrets.isEmpty())
                Q_EMIT done(tr("Exported %1 to %2, without the Secrets that the file names (%3)")
                                .arg(key, file, QString::number(exported.omittedSecrets.size())));
            else
                Q_EMIT done(tr("Exported %2 to %3 (entries: %1)")
                                .arg(exported.entries.size())
                                .arg(key, file));
        }));
}

void StoreTransfer::plan(const QString &path, const QString &target)
{
    if (!m_client || m_busy)
        return;
    const auto text = readTextFile(wholePath(path), kMaxStoreExportBytes);
    const auto parsed = text ? session::storeFileFrom(*text) : fail(text.error());
    if (!parsed) {
        refuse(parsed.error().text());
        return;
    }
    forget();
    m_target = target.trimmed().isEmpty() ? parsed->key : target.trimmed();
    setBusy(true);
    session::plannedImport(*m_client, *parsed, m_target)
        .then(whileAlive(
            this, [this, round = m_round](const Result<QList<session::ImportStep>> &plan) {
                if (round != m_round)
                    return;
                if (plan)
                    takePlan(*plan);
                else
                    refuse(plan.error().text());
            }));
}

void StoreTransfer::takePlan(const QList<session::ImportStep> &plan)
{
    m_plan = plan;
    m_planned = true;
    for (const session::ImportStep &step : plan) {
        if (step.state == State::Same)
            continue;
        if (m_steps.size() >= kMostSteps) {
            ++m_unshown;
            continue;
        }
        m_steps.append(QVariantMap{
            {QStringLiteral("key"), step.wanted.key},
            {QStringLiteral("dir"), step.wanted.dir},
            {QStringLiteral("state"), session::stateText(step.state)},
            {QStringLiteral("why"), step.why},
            {QStringLiteral("tone"), int(toneOf(step.state))}});
    }
    setBusy(false);
}

QString StoreTransfer::summary() const
{
    const session::ImportCount count = session::countOf(m_plan);
    const QString text = count.blocked > 0 ? tr("%1 new, %2 changed, %3 unchanged, %4 blocked")
                                           : tr("%1 new, %2 changed, %3 unchanged");
    const QString out = text.arg(count.fresh).arg(count.changed).arg(count.same);
    return count.blocked > 0 ? out.arg(count.blocked) : out;
}

void StoreTransfer::apply()
{
    if (!m_client || m_busy || !m_planned)
        return;
    setBusy(true);
    session::runImport(*m_client, m_plan)
        .then(whileAlive(
            this, [this, round = m_round](const Result<session::ImportOutcome> &outcome) {
                if (round != m_round)
                    return;
                if (outcome)
                    takeOutcome(*outcome);
                else
                    refuse(outcome.error().text());
            }));
}

void StoreTransfer::takeOutcome(const session::ImportOutcome &outcome)
{
    forget();
    const QString written = tr("Import finished (keys written: %1)").arg(outcome.written);
    if (outcome.failures.isEmpty()) {
        Q_EMIT done(written);
        return;
    }
    const session::ImportFailure &first = outcome.failures.first();
    refuse(tr("%1. Skipped because they changed after the preview or are too large: %2. First "
              "error: %3: %4")
               .arg(written)
               .arg(outcome.failures.size())
               .arg(first.key, first.error.text()));
}

} // namespace qd::models
