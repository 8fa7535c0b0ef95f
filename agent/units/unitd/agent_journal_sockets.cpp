// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/agent_journal_sockets.h"

#include <QDir>
#include <QFile>
#include <sys/socket.h>

namespace qd::units {

namespace {

QList<JournalField> agentFields(const ucred &sender)
{
    return {
        {"_PID", QByteArray::number(sender.pid)},
        {"_UID", QByteArray::number(sender.uid)},
        {"_GID", QByteArray::number(sender.gid)},
        {"_COMM", "quarterdeckd"},
        {"_SYSTEMD_UNIT", "quarterdeckd.service"}};
}

bool hasUnitField(const JournalEntry &entry)
{
    for (const QList<JournalField> *fields : {&entry.common, &entry.fields}) {
        for (const JournalField &field : *fields) {
            if (field.name == "_SYSTEMD_UNIT")
                return true;
        }
    }
    return false;
}

} // namespace

AgentJournalSockets::AgentJournalSockets(
    JournalWriter &writer, JournalLog &log, const Callbacks &callbacks)
    : m_sockets(
          [isInUnit = callbacks.isInUnit](const ucred &sender) {
              return isInUnit(sender.pid) ? QList<JournalField>() : agentFields(sender);
          },
          [&log](const JournalEntry &entry) {
              if (hasUnitField(entry))
                  log.line(entry.fields, entry.common);
          })
    , m_calls(writer, [this, flush = callbacks.flush] {
        flush();
        m_sockets.drain();
    })
{
}

Result<void> AgentJournalSockets::open(const QString &directory)
{
    if (!QDir().mkpath(directory) ||
        !QFile::setPermissions(directory, QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner))
        return fail(code::io, QStringLiteral("cannot create %1").arg(directory));
    QD_TRY(m_sockets.open(directory, {}));
    return m_calls.listen(directory + QStringLiteral("/io.systemd.journal"));
}

} // namespace qd::units
