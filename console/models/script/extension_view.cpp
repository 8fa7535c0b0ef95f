// SPDX-License-Identifier: GPL-3.0-or-later
#include "extension_view.h"

#include "shared/base/json_text.h"

#include "script_library.h"

namespace qd::models {
namespace {

/// Numbers sort by value, and before text.
int compareExtensionCells(const QString &a, const QString &b)
{
    const auto rank = [](const QString &cell) {
        bool isNumber = false;
        const double value = cell.toDouble(&isNumber);
        return isNumber && qIsFinite(value) ? value : qInf();
    };
    const double left = rank(a);
    const double right = rank(b);
    return left < right ? -1 : right < left ? 1 : a.compare(b, Qt::CaseInsensitive);
}

template <int kIndex>
Column<ExtensionRow> extensionColumn()
{
    return {
        [](const ExtensionRow &row) { return row.cells.value(kIndex); },
        [](const ExtensionRow &a, const ExtensionRow &b) {
            return compareExtensionCells(a.cells.value(kIndex), b.cells.value(kIndex));
        }};
}

template <int... kIndexes>
std::vector<Column<ExtensionRow>> extensionColumns(std::integer_sequence<int, kIndexes...>)
{
    return {extensionColumn<kIndexes>()...};
}

QStringList boundedCells(const QJsonArray &values)
{
    QStringList cells;
    for (qsizetype i = 0; i < qMin<qsizetype>(values.size(), ExtensionView::kMaxColumns); ++i)
        cells.append(values[i].toString().left(ExtensionView::kMaxCellLength));
    return cells;
}

} // namespace

ExtensionView::ExtensionView(QObject *parent)
    : LiveTableModel(
          &ExtensionRow::key, QLatin1String("key"),
          extensionColumns(std::make_integer_sequence<int, kMaxColumns>()), parent)
{
    m_silence.setSingleShot(true);
    connect(&m_silence, &QTimer::timeout, this, [this] {
        setProblem(tr("The extension is not responding."));
    });
}

void ExtensionView::start(ScriptConsole *script, const QString &key, const QString &title)
{
    stop();
    attach(nullptr);
    auto source = std::make_unique<session::Subscription>();
    m_rowSource = source.get();
    attach(std::move(source));
    m_keys.clear();
    m_updated = 0;
    m_omitted = 0;
    setProblem({});
    const auto file = ScriptFile::read(ScriptLibrary::pathOf(key));
    if (!file)
        return setProblem(file.error().text());
    m_runner = script ? script->newRunner() : nullptr;
    if (!m_runner)
        return setProblem(tr("Extensions need a connection to a real cluster."));
    connect(m_runner.get(), &ScriptRunner::output, this, [this](const QString &line, auto kind) {
        if (kind == ScriptRunner::Kind::Message)
            takeMessage(line);
        else if (kind == ScriptRunner::Kind::Error)
            setProblem(line);
    });
    connect(m_runner.get(), &ScriptRunner::finished, this, [this](int status) {
        m_silence.stop();
        if (m_problem.isEmpty())
            setProblem(tr("The extension exited with status %1.").arg(status));
    });
    ScriptRunner::Options options;
    options.readOnly = true;
    options.extension = QString::fromUtf8(compactJson(QJsonObject{{"view", title}}));
    if (key.endsWith(u".mjs"))
        options.modulePath = ScriptLibrary::pathOf(key);
    options.directory = ScriptLibrary::importDirectoryOf(key);
    m_runner->setOptions(options);
    m_silence.start(m_silenceMs);
    m_runner->start(file->text, key);
}

void ExtensionView::stop()
{
    m_silence.stop();
    retireRunner(std::move(m_runner), this);
}

void ExtensionView::setStale(bool stale)
{
    using session::Staleness;
    setStaleness(stale ? Staleness{Staleness::Cause::Disconnected, 0, {}} : Staleness());
}

void ExtensionView::setProblem(const QString &problem)
{
    m_problem = problem;
    Q_EMIT changed();
}

/// {rows, omitted}, {problem}, or {} as a heartbeat.
void ExtensionView::takeMessage(const QString &json)
{
    m_silence.start(m_silenceMs);
    if (json.size() > kMaxMessageLength)
        return setProblem(tr("The view is too large. Return fewer rows or shorter cells."));
    const QJsonObject message = QJsonDocument::fromJson(json.toUtf8()).object();
    if (message.contains(u"problem"))
        return setProblem(message[u"problem"].toString());
    if (!message.contains(u"rows"))
        return;
    const QJsonArray rows = message[u"rows"].toArray();
    QSet<QString> gone = std::exchange(m_keys, {});
    QList<QCborMap> encoded;
    for (qsizetype i = 0; i < qMin<qsizetype>(rows.size(), kMaxRows); ++i) {
        const QJsonObject fields = rows[i].toObject();
        const ExtensionRow row{
            fields[u"key"].toString(), boundedCells(fields[u"cells"].toArray()),
            qBound(0, fields[u"tone"].toInt(), int(Tone::Bad)),
            fields[u"link"].toVariant().toStringList().mid(0, 3)};
        m_keys.insert(row.key);
        gone.remove(row.key);
        encoded.append(codec::toCbor(row));
    }
    if (phase() == Ready)
        Q_EMIT m_rowSource->changed(encoded, gone.values());
    else
        Q_EMIT m_rowSource->reset(encoded);
    flush();
    m_omitted = message[u"omitted"].toInt() + int(rows.size() - encoded.size());
    m_updated = double(QDateTime::currentMSecsSinceEpoch());
    setProblem({});
}

} // namespace qd::models
