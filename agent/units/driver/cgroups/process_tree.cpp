// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/cgroups/process_groups.h"
#include "agent/units/driver/proc.h"
#include "shared/base/log.h"

#include "shared/os/proc.h"
#include <QFile>
#include <QHash>
#include <QSet>
#include <algorithm>
#include <csignal>
#include <unistd.h>

namespace qd::units {

namespace {

constexpr qint64 kMostRecord = 1024 * 1024;

/// Tracks processes without control groups: the engine is their subreaper, so every process of a
/// unit descends from it. What lost its parent is known by its session, its process group or the
/// invocation id in its environment.
class ProcessTree final : public ProcessGroups {
public:
    /// The invocations are kept in a file of the run folder, for an engine that comes after this
    /// one was killed.
    explicit ProcessTree(const QString &runFolder)
        : m_record(runFolder + QStringLiteral("/unitd.invocations"))
    {
        if (runFolder.isEmpty())
            return;
        if (m_record.open(QIODevice::ReadOnly)) {
            for (const QByteArray &line : m_record.readAll().split('\n')) {
                const qsizetype blank = line.indexOf(' ');
                if (blank > 0)
                    m_old.insert(line.left(blank), QFile::decodeName(line.mid(blank + 1)));
            }
        }
        m_record.close();
        if (!m_record.open(QIODevice::WriteOnly | QIODevice::Append | QIODevice::Unbuffered))
            qCWarning(lcUnits).noquote() << "cannot write" << m_record.fileName();
    }

    Result<std::vector<int>> prepare(const QString &group, Entrant) override
    {
        m_groups.insert(group);
        return std::vector<int>();
    }

    void started(const QString &group, pid_t pid, const QString &invocationId) override
    {
        m_members.insert(pid, group);
        // Its session lives on in what it leaves behind.
        m_sessions.insert(pid, group);
        const QByteArray id = invocationId.toLatin1();
        if (id.isEmpty() || m_invocations.contains(id))
            return;
        m_invocations.insert(id, group);
        if (m_record.isOpen())
            m_record.write(id + ' ' + QFile::encodeName(group) + '\n');
    }

    QStringList oldGroups() const override
    {
        QSet<QString> out;
        for (const pid_t pid : m_old.isEmpty() ? QList<pid_t>() : allProcesses()) {
            const QString group = m_old.value(procEnvironment(pid, "INVOCATION_ID"));
            if (!group.isEmpty())
                out.insert(group);
        }
        return out.values();
    }

    void takeOver(const QString &group, const QString &invocationId) override
    {
        m_groups.insert(group);
        m_invocations.insert(invocationId.toLatin1(), group);
        m_orphaned.insert(group);
    }

    void ended(pid_t pid) override { m_members.remove(pid); }

    QList<qint32> processes(const QString &group) const override
    {
        QList<qint32> out;
        // What an engine before this one has started is no child of this one.
        if (m_orphaned.contains(group) || (!m_groups.contains(group) && isOld(group)))
            return marked(group);
        if (!m_groups.contains(group))
            return out;
        for (const pid_t pid : procChildren(getpid())) {
            if (groupOf(pid) == group)
                collect(pid, out);
        }
        return out;
    }

    /// Of a child of the engine, which every process becomes whose parents have ended.
    QString groupOf(pid_t pid) const override
    {
        if (const auto known = m_members.constFind(pid); known != m_members.constEnd())
            return *known;
        const QString group = byMarks(pid);
        // In the middle of its execve() a process shows no environment: looked up again then.
        if (!group.isEmpty())
            m_members.insert(pid, group);
        return group;
    }

    void release(const QString &group) override
    {
        m_groups.remove(group);
        m_orphaned.remove(group);
        const auto isOfGroup = [&](const auto &entry) { return entry.value() == group; };
        m_old.removeIf(isOfGroup);
        m_sessions.removeIf(isOfGroup);
        m_invocations.removeIf(isOfGroup);
        if (m_record.isOpen() && m_record.size() > kMostRecord && m_record.resize(0)) {
            m_record.seek(0);
            for (auto it = m_invocations.cbegin(); it != m_invocations.cend(); ++it)
                m_record.write(it.key() + ' ' + QFile::encodeName(it.value()) + '\n');
        }
    }

    QString description() const override { return QStringLiteral("by process ancestry"); }

private:
    static void collect(pid_t pid, QList<qint32> &out)
    {
        const auto stat = procStat(pid);
        if (stat && stat->state != 'Z' && stat->state != 'X')
            out.append(pid);
        for (const pid_t child : procChildren(pid))
            collect(child, out);
    }

    bool isOld(const QString &group) const
    {
        return std::find(m_old.cbegin(), m_old.cend(), group) != m_old.cend();
    }

    /// Whoever has an invocation of the group in its environment.
    QList<qint32> marked(const QString &group) const
    {
        QList<qint32> out;
        for (const pid_t pid : allProcesses()) {
            const QByteArray id = procEnvironment(pid, "INVOCATION_ID");
            const auto stat = procStat(pid);
            const bool isDead = !stat || stat->state == 'Z' || stat->state == 'X';
            if (!isDead && !id.isEmpty() &&
                (m_invocations.value(id) == group || m_old.value(id) == group))
                out.append(pid);
        }
        return out;
    }

    QString byMarks(pid_t pid) const
    {
        const auto stat = procStat(pid);
        if (!stat)
            return {};
        for (const pid_t mark : {stat->session, stat->processGroup}) {
            if (const auto it = m_sessions.constFind(mark); it != m_sessions.constEnd())
                return *it;
        }
        return m_invocations.value(procEnvironment(pid, "INVOCATION_ID"));
    }

    mutable QHash<pid_t, QString> m_members; ///< children of the engine whose group is known
    QSet<QString> m_groups;
    QHash<pid_t, QString> m_sessions;
    QHash<QByteArray, QString> m_invocations;
    QHash<QByteArray, QString> m_old; ///< invocations of an engine before this one
    QSet<QString> m_orphaned;         ///< groups that go on from there
    QFile m_record;
};

} // namespace

std::unique_ptr<ProcessGroups> openProcessTree(const QString &runFolder)
{
    return std::make_unique<ProcessTree>(runFolder);
}

} // namespace qd::units
