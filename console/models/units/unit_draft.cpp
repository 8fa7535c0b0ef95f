// SPDX-License-Identifier: GPL-3.0-or-later
#include "unit_draft.h"

#include "console/client/api/unit_names.h"
#include "console/models/common/line_diff.h"
#include "shared/formats/codec/codec.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"
#include "unit_completion.h"

namespace qd::models {
namespace {

constexpr int kPauseMs = 200;

const QString kHead = QStringLiteral("[Unit]\n"
                                     "Description=\n"
                                     "\n"
                                     "[Service]\n"
                                     "ExecStart=\n"
                                     "Restart=on-failure\n"
                                     "\n");
const QString kOfCluster = kHead + QStringLiteral("[X-Fleet]\n");
const QString kOfNode = kHead + QStringLiteral("[Install]\n"
                                               "WantedBy=multi-user.target\n");

/// What a drop-in that says nothing yet begins with.
QString emptyDropIn(const QString &unit)
{
    const QString type = unit.section(u'.', -1);
    return u'[' + type.left(1).toUpper() + type.mid(1) + QStringLiteral("]\n");
}

/// Nothing is enabled in the cluster: what is launched starts wherever its machine comes up.
QString inCluster(const QString &text)
{
    QString out;
    QString section;
    bool hasFleet = false;
    const QStringList lines = text.split(u'\n');
    for (const QString &line : lines) {
        if (line.startsWith(u'['))
            section = line.trimmed();
        hasFleet = hasFleet || section == QLatin1String("[X-Fleet]");
        if (section != QLatin1String("[Install]"))
            out += line + u'\n';
    }
    while (out.endsWith(u'\n'))
        out.chop(1);
    return out + (hasFleet ? QStringLiteral("\n") : QStringLiteral("\n\n[X-Fleet]\n"));
}

} // namespace

UnitDraft::UnitDraft(QObject *parent)
    : QObject(parent)
    , m_pause([this] { check(); }, kPauseMs)
{
}

void UnitDraft::setClient(session::Client *client)
{
    m_client = client;
    ++m_round;
    ++m_opening;
    goHome({}, true);
    setBusy(false);
}

void UnitDraft::goHome(const QString &nodeId, bool full)
{
    m_nodeId = nodeId;
    m_full = full;
    m_home.reset();
    if (m_client)
        m_home = nodeId.isEmpty() ? clusterHome(*m_client) : nodeHome(*m_client, nodeId, full);
}

void UnitDraft::setName(const QString &name)
{
    if (m_name == name)
        return;
    const bool wasExisting = isExisting();
    m_name = name;
    ++m_round;
    m_pause.start();
    // Not with each letter: the editor's focus hangs on it.
    if (isExisting() != wasExisting)
        Q_EMIT opened();
    Q_EMIT edited();
}

void UnitDraft::setText(const QString &text)
{
    if (m_text == text)
        return;
    m_text = text;
    ++m_round;
    m_pause.start();
    Q_EMIT edited();
}

void UnitDraft::show(const KeptText &kept, bool existing)
{
    ++m_round;
    ++m_opening;
    m_kept = kept;
    m_over = kept;
    m_name = kept.name;
    m_text = kept.text;
    if (isOfNode() && !m_full && m_text.isEmpty())
        m_text = emptyDropIn(kept.name);
    m_original = m_text;
    m_rolledOut.clear();
    m_openedName = existing ? kept.name : QString();
    setBusy(false);
    endReview();
    m_diagnostics.clear();
    m_errorCount = 0;
    m_checkTrouble.clear();
    Q_EMIT opened();
    Q_EMIT edited();
    Q_EMIT checked();
    m_pause.start();
}

void UnitDraft::openNew()
{
    goHome({}, true);
    show({{}, kOfCluster, {}, {}, {}}, false);
}

void UnitDraft::openNewOnNode(const QString &nodeId)
{
    goHome(nodeId, true);
    show({{}, kOfNode, {}, {}, {}}, false);
}

bool UnitDraft::fitsCluster() const
{
    // What is mounted, and how a machine divides itself, is its own affair.
    static const QStringList kTypes{
        QStringLiteral("service"), QStringLiteral("socket"), QStringLiteral("timer"),
        QStringLiteral("path")};
    const bool isNew = isOfNode() && !isExisting();
    return isNew && (!m_name.contains(u'.') || kTypes.contains(m_name.section(u'.', -1)));
}

void UnitDraft::giveToCluster()
{
    const KeptText written{m_name, inCluster(m_text), {}, {}, {}};
    goHome({}, true);
    show(written, false);
    m_original = kOfCluster; // what was written is not saved yet
    Q_EMIT edited();
}

void UnitDraft::rolledOut()
{
    m_rolledOut = m_text;
    m_original = m_text;
    endReview();
    Q_EMIT edited();
}

void UnitDraft::openExisting(const QString &name)
{
    goHome({}, true);
    openKept(name);
}

void UnitDraft::openOnNode(const QString &nodeId, const QString &name, bool full)
{
    goHome(nodeId, full);
    openKept(name);
}

void UnitDraft::openFile(const QUrl &url, const QString &nodeId)
{
    const QString name = session::fullUnitName(url.fileName());
    const QString title = tr("Cannot open %1").arg(url.fileName());
    const auto bytes = readTextFile(url.toLocalFile(), kMaxUnitFileBytes);
    if (!bytes)
        return Q_EMIT failed(title, bytes.error().text());
    if (const int line = firstNonUtf8Line(*bytes); line > 0)
        return Q_EMIT failed(title, tr("Line %1 is not valid UTF-8.").arg(line));
    goHome(nodeId, true);
    if (m_knownUnits && m_knownUnits().contains(name))
        return openKept(name, QString::fromUtf8(*bytes));
    show({name, {}, {}, {}, {}}, false);
    setText(QString::fromUtf8(*bytes));
}

bool UnitDraft::saveFile(const QUrl &url)
{
    const auto saved = replaceFile(url.toLocalFile(), m_text.toUtf8());
    if (!saved)
        Q_EMIT failed(tr("Cannot save %1").arg(url.fileName()), saved.error().cause->text());
    return saved.has_value();
}

QString UnitDraft::fullName() const
{
    return session::fullUnitName(m_name.isEmpty() ? QStringLiteral("new") : m_name);
}

void UnitDraft::openKept(const QString &name, const std::optional<QString> &newText)
{
    if (!m_home)
        return;
    setBusy(true);
    m_home->read(
        this, name, [this, name, newText, opening = ++m_opening](const Result<KeptText> &kept) {
            if (opening != m_opening)
                return;
            setBusy(false);
            if (!kept)
                return Q_EMIT failed(tr("Cannot read %1").arg(name), kept.error().text());
            show(*kept, true);
            if (newText)
                setText(*newText);
        });
}

QVariantList UnitDraft::files() const
{
    QVariantList out;
    for (const UnitText &file : m_kept.files)
        out.append(
            QVariantMap{{QStringLiteral("path"), file.path}, {QStringLiteral("text"), file.text}});
    return out;
}

void UnitDraft::check()
{
    if (!m_home)
        return;
    m_home->check(
        this, fullName(), m_text,
        [this, round = m_round](const Result<QList<UnitDiagnostic>> &found) {
            if (round != m_round)
                return;
            m_checkTrouble = found ? QString() : found.error().text();
            take(found.value_or(QList<UnitDiagnostic>()));
        });
}

void UnitDraft::take(const QList<UnitDiagnostic> &found)
{
    QList<UnitDiagnostic> ordered = found;
    std::stable_sort(ordered.begin(), ordered.end(), [](const auto &a, const auto &b) {
        return a.line < b.line;
    });
    m_diagnostics.clear();
    m_errorCount = 0;
    for (const UnitDiagnostic &one : std::as_const(ordered)) {
        m_diagnostics.append(codec::toJson(one).toVariantMap());
        m_errorCount += one.severity == UnitDiagnostic::Severity::Error ? 1 : 0;
    }
    Q_EMIT checked();
}

void UnitDraft::setBusy(bool busy)
{
    if (m_busy == busy)
        return;
    m_busy = busy;
    Q_EMIT busyChanged();
}

void UnitDraft::review()
{
    if (!m_home || m_busy)
        return;
    if (!m_name.isEmpty())
        setName(fullName());
    if (!isExisting()) // it takes the place of nothing
        return showReview({m_name, {}, {}, {}, {}});
    setBusy(true);
    m_home->read(this, m_name, [this, opening = ++m_opening](const Result<KeptText> &now) {
        if (opening != m_opening)
            return;
        setBusy(false);
        if (now)
            showReview(*now);
        else
            Q_EMIT failed(tr("Cannot read %1").arg(m_name), now.error().text());
    });
}

void UnitDraft::showReview(const KeptText &now)
{
    m_over = now;
    m_reviewing = true;
    m_overtaken = isExisting() && now.text != m_kept.text && now.text != m_rolledOut;
    m_changes = toRows(folded(diffLines(now.text, m_text)));
    m_theirChanges =
        m_overtaken ? toRows(folded(diffLines(m_kept.text, now.text))) : QVariantList();
    Q_EMIT reviewed();
}

void UnitDraft::endReview()
{
    if (!m_reviewing)
        return;
    m_reviewing = false;
    m_overtaken = false;
    m_changes.clear();
    m_theirChanges.clear();
    Q_EMIT reviewed();
}

void UnitDraft::submit(bool thenStart)
{
    if (!m_home || m_busy)
        return;
    if (!m_name.isEmpty())
        setName(fullName());
    setBusy(true);
    m_home->write(
        this, m_name, m_text, isExisting() ? m_over : KeptText{}, !isExisting(),
        [this, name = m_name, text = m_text, thenStart,
         opening = ++m_opening](const Result<void> &done) {
            if (opening == m_opening)
                setBusy(false);
            const bool isLate = !done && done.error().code == code::conflict;
            if (isLate && isExisting() && opening == m_opening)
                return review(); // somebody was quicker: shown, and nothing is lost
            if (!done) {
                Q_EMIT failed(tr("Cannot submit %1").arg(name), done.error().text());
                return;
            }
            if (opening == m_opening)
                written(name, text, thenStart);
            else
                Q_EMIT submitted(name, thenStart);
        });
}

void UnitDraft::written(const QString &name, const QString &text, bool thenStart)
{
    m_original = text;
    m_kept.text = text;
    m_openedName = name;
    endReview();
    Q_EMIT opened();
    Q_EMIT edited();
    Q_EMIT submitted(name, thenStart);
}

QVariantMap UnitDraft::suggest(int cursor) const
{
    const UnitContext context{
        fullName(), m_knownUnits ? m_knownUnits() : QStringList(), !isOfNode()};
    const Suggestions found = suggestAt(m_text, cursor, context);
    QVariantList items;
    for (const Suggestion &one : found.items)
        items.append(QVariantMap{
            {QStringLiteral("text"), one.text},
            {QStringLiteral("insert"), one.insert},
            {QStringLiteral("note"), one.note}});
    return {
        {QStringLiteral("from"), found.from},
        {QStringLiteral("to"), found.to},
        {QStringLiteral("items"), items}};
}

QVariantMap UnitDraft::help(int cursor) const
{
    return optionAt(m_text, cursor);
}

} // namespace qd::models
