// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/node_units_feed.h"

#include "agent/host/nodeunits/mount_use.h"
#include "shared/formats/unitfile/unit_name.h"

namespace qd::nodeunits {

namespace {

/// Questions about single units that are under way at once: the engine has others to serve.
constexpr int kMostAsking = 32;
constexpr int kGatherMs = 50;
constexpr int kReadAgainMs = 1'000;
constexpr int kMountsMs = 10'000;
/// So many waiting jobs are asked what they wait for; of more nobody reads it.
constexpr int kMostWaiting = 200;

} // namespace

NodeUnitsFeed::NodeUnitsFeed(EngineBus::Setup setup, const Clock &clock)
    : m_bus(std::move(setup))
    , m_clock(clock)
    , m_units(&NodeUnit::name)
    , m_jobs(&NodeJob::id)
    , m_jobsChanged([this] { readJobs(); }, kGatherMs)
    , m_filesChanged([this] { readFiles(); }, kGatherMs)
    , m_unitsNew([this] { nextDetails(); }, kGatherMs)
    , m_readAgain(
          [this] {
              if (m_bus.isOpen())
                  readAll();
          },
          kReadAgainMs)
{
    m_mounts.start(kMountsMs);
    connect(&m_mounts, &QTimer::timeout, this, &NodeUnitsFeed::measureMounts);
    connect(&m_bus, &EngineBus::connected, this, &NodeUnitsFeed::readAll);
    connect(&m_bus, &EngineBus::lost, this, [this] {
        m_rows.clear();
        m_jobRows.clear();
        m_fileStates.clear();
        m_wanted.clear();
        m_asked.clear();
        m_unread.clear();
        m_isListed = false;
        m_units.clear();
        m_jobs.clear();
        settle(fail(noEngine()));
    });
    connect(&m_bus, &EngineBus::unitNew, this, &NodeUnitsFeed::wantDetails);
    connect(&m_bus, &EngineBus::unitRemoved, this, &NodeUnitsFeed::forget);
    connect(&m_bus, &EngineBus::changed, this, &NodeUnitsFeed::takeChange);
    connect(&m_bus, &EngineBus::jobNew, this, [this] { m_jobsChanged.schedule(); });
    connect(&m_bus, &EngineBus::jobRemoved, this, &NodeUnitsFeed::jobEnded);
    connect(&m_bus, &EngineBus::filesChanged, &m_filesChanged, [this] { m_filesChanged.start(); });
    connect(&m_bus, &EngineBus::reloaded, this, &NodeUnitsFeed::readAll);
    m_bus.keepOpen();
}

void NodeUnitsFeed::whenReady(Ready ready)
{
    if (m_isReady)
        ready({});
    else if (!m_bus.isOpen())
        ready(fail(noEngine()));
    else
        m_waiting.append(std::move(ready));
}

void NodeUnitsFeed::settle(const Result<void> &result)
{
    m_isReady = result.has_value();
    if (m_isReady)
        m_readAgain.stop();
    else if (m_bus.isOpen()) // without a connection the next one reads
        m_readAgain.start();
    const QList<Ready> waiting = std::exchange(m_waiting, {});
    for (const Ready &ready : waiting)
        ready(result);
}

Moment NodeUnitsFeed::now() const
{
    return {m_clock.wallUs(), m_clock.monotonicMs() * 1000};
}

void NodeUnitsFeed::readAll()
{
    m_bus.manager(QStringLiteral("ListUnits"), {}, [this](const Result<QVariantList> &answer) {
        if (!answer) {
            settle(fail(answer.error()));
            return;
        }
        takeUnits(answer->value(0));
        readFiles();
        readJobs();
    });
}

void NodeUnitsFeed::takeUnits(const QVariant &answer)
{
    const auto rows = qdbus_cast<QList<fleet::UnitListRow>>(answer);
    QMap<QString, NodeUnit> before = std::exchange(m_rows, {});
    for (const fleet::UnitListRow &row : rows) {
        NodeUnit unit = before.value(row.name);
        const NodeUnit fresh = rowOf(row);
        unit.name = fresh.name;
        unit.description = fresh.description;
        unit.loadState = fresh.loadState;
        unit.activeState = fresh.activeState;
        unit.subState = fresh.subState;
        unit.job = fresh.job;
        m_rows.insert(unit.name, unit);
        m_wanted.insert(unit.name);
        if (!m_isReady)
            m_unread.insert(unit.name);
    }
    keepFileRows();
    m_units.assign(m_rows.values());
    nextDetails();
}

/// Units that are not loaded are in no list of the engine's but that of files.
void NodeUnitsFeed::keepFileRows()
{
    for (auto file = m_fileStates.cbegin(); file != m_fileStates.cend(); ++file) {
        const auto row = rowOf(FileRow{file.key(), file.value()});
        if (row && !m_rows.contains(row->name))
            m_rows.insert(row->name, *row);
    }
}

void NodeUnitsFeed::readFiles()
{
    m_bus.manager(QStringLiteral("ListUnitFiles"), {}, [this](const Result<QVariantList> &answer) {
        if (!answer)
            return; // the units are worth something without, too
        m_fileStates.clear();
        const QList<FileRow> files = filesFrom(answer->value(0));
        for (const FileRow &file : files) {
            m_fileStates.insert(file.unit, file.state);
            if (const auto row = m_rows.find(file.unit); row != m_rows.end())
                row->fileState = file.state;
        }
        keepFileRows();
        m_rows.removeIf([this](const auto &row) {
            return row.value().loadState.isEmpty() && !m_fileStates.contains(row.key());
        });
        m_units.assign(m_rows.values());
    });
}

void NodeUnitsFeed::readJobs()
{
    m_bus.manager(QStringLiteral("ListJobs"), {}, [this](const Result<QVariantList> &answer) {
        if (!answer) {
            settle(fail(answer.error()));
            return;
        }
        takeJobs(answer->value(0));
        askWhatJobsWaitFor();
    });
}

void NodeUnitsFeed::takeJobs(const QVariant &answer)
{
    const QMap<QString, NodeJob> before = std::exchange(m_jobRows, {});
    const QList<NodeJob> jobs = jobsFrom(answer);
    for (NodeJob job : jobs) {
        job.waitsFor = before.value(job.id).waitsFor;
        m_jobRows.insert(job.id, job);
        if (const auto row = m_rows.constFind(job.unit); row != m_rows.constEnd()) {
            NodeUnit changed = *row;
            changed.job = job.type;
            put(changed);
        }
    }
    m_jobs.assign(m_jobRows.values());
}

/// Who looks once must see all: units, their details, and jobs.
void NodeUnitsFeed::settleWhenRead()
{
    if (m_isReady || !m_isListed || !m_unread.isEmpty())
        return;
    m_units.flush();
    m_jobs.flush();
    settle({});
}

void NodeUnitsFeed::askWhatJobsWaitFor()
{
    const auto left = std::make_shared<int>(1);
    const auto answered = [this, left] {
        if (--*left > 0)
            return;
        m_isListed = true;
        settleWhenRead();
    };
    for (const NodeJob &job : std::as_const(m_jobRows)) {
        if (job.state != QLatin1String("waiting") || *left > kMostWaiting)
            continue;
        ++*left;
        m_bus.manager(
            QStringLiteral("GetJobBefore"), {job.id.toUInt()},
            [this, id = job.id, answered](const Result<QVariantList> &answer) {
                if (answer)
                    takeWaits(id, answer->value(0));
                answered();
            });
    }
    answered();
}

void NodeUnitsFeed::takeWaits(const QString &id, const QVariant &answer)
{
    const auto row = m_jobRows.find(id);
    if (row == m_jobRows.end())
        return;
    row->waitsFor.clear();
    for (const NodeJob &other : jobsFrom(answer))
        row->waitsFor.append(other.unit);
    m_jobs.set(*row);
}

void NodeUnitsFeed::jobEnded(quint32 id, const QString &unit)
{
    const QString key = QString::number(id);
    m_jobRows.remove(key);
    m_jobs.remove(key);
    for (NodeJob &job : m_jobRows) {
        if (job.waitsFor.removeAll(unit) > 0)
            m_jobs.set(job);
    }
    if (const auto row = m_rows.constFind(unit); row != m_rows.constEnd()) {
        NodeUnit changed = *row;
        changed.job.clear();
        put(changed);
    }
}

/// Not at once: to ask about an idle unit makes the engine load it and drop it again, which it
/// tells as a new unit, too.
void NodeUnitsFeed::wantDetails(const QString &unit)
{
    m_wanted.insert(unit);
    socketChanged(unit);
    m_unitsNew.schedule();
}

/// A connection of a socket with Accept=yes has come or gone as an instance of its service; the
/// engine does not say that the socket counts another number then.
void NodeUnitsFeed::socketChanged(const QString &connection)
{
    if (unitfile::nameKind(connection) != unitfile::NameKind::Instance)
        return;
    const QString socket = connection.section(u'@', 0, 0) + QStringLiteral(".socket");
    if (!m_rows.contains(socket))
        return;
    m_wanted.insert(socket);
    m_unitsNew.schedule();
}

void NodeUnitsFeed::measureMounts()
{
    const QList<NodeUnit> all = m_rows.values();
    for (NodeUnit row : all) {
        if (row.where.isEmpty() || row.activeState != QLatin1String("active"))
            continue;
        measure(row);
        put(row);
    }
}

void NodeUnitsFeed::nextDetails()
{
    while (m_asking < kMostAsking && !m_wanted.isEmpty()) {
        const QString unit = *m_wanted.begin();
        m_wanted.erase(m_wanted.begin());
        ++m_asking;
        const quint64 question = ++m_questions;
        m_asked.insert(unit, question);
        m_bus.properties(
            fleet::unitObjectPath(unit), QString(),
            [this, unit, question](const Result<QVariantMap> &properties) {
                --m_asking;
                if (m_asked.value(unit) == question) { // neither gone nor asked about anew
                    m_asked.remove(unit);
                    m_unread.remove(unit);
                    takeDetails(unit, properties);
                }
                nextDetails();
                settleWhenRead();
            });
    }
}

void NodeUnitsFeed::takeDetails(const QString &unit, const Result<QVariantMap> &properties)
{
    if (!properties)
        return;
    // Asking by another of its names is answered by the unit itself.
    const QString id = properties->value(QStringLiteral("Id")).toString();
    if (!id.isEmpty() && id != unit)
        return;
    NodeUnit row = m_rows.value(unit);
    row.name = unit;
    apply(row, *properties, now());
    // To ask about a unit that is gone makes it known for a moment.
    if (row.loadState == QLatin1String("not-found") && !m_rows.contains(unit))
        return;
    if (row.fileState.isEmpty())
        row.fileState = m_fileStates.value(unit);
    if (row.activeState == QLatin1String("active"))
        measure(row);
    put(row);
}

void NodeUnitsFeed::forget(const QString &unit)
{
    m_wanted.remove(unit);
    m_asked.remove(unit);
    m_unread.remove(unit);
    m_rows.remove(unit);
    socketChanged(unit);
    const auto file = m_fileStates.constFind(unit);
    const auto left = file == m_fileStates.constEnd() ? std::nullopt : rowOf(FileRow{unit, *file});
    if (left)
        put(*left);
    else
        m_units.remove(unit);
}

void NodeUnitsFeed::takeChange(
    const QString &path, const QString &interface, const QVariantMap &values)
{
    if (interface == QLatin1String("org.freedesktop.systemd1.Job")) {
        const auto job = m_jobRows.find(path.section(QLatin1Char('/'), -1));
        if (job == m_jobRows.end())
            return;
        job->state = values.value(QStringLiteral("State"), job->state).toString();
        if (job->state == QLatin1String("running"))
            job->waitsFor.clear();
        m_jobs.set(*job);
        return;
    }
    const QString unit = fleet::unitOfObjectPath(path);
    const auto row = m_rows.constFind(unit);
    if (row == m_rows.constEnd() || row->loadState.isEmpty())
        return; // as long as it is loaded it has been told as new, and is asked about
    NodeUnit changed = *row;
    apply(changed, values, now());
    put(changed);
}

void NodeUnitsFeed::put(const NodeUnit &row)
{
    NodeUnit &held = m_rows[row.name];
    if (held == row)
        return;
    held = row;
    m_units.set(row);
}

} // namespace qd::nodeunits
