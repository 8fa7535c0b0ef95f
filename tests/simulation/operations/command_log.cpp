// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/command_log.h"

#include "tests/simulation/operations/event_loop.h"

#include <sys/mman.h>

namespace qd::opsim {
namespace {

constexpr int kMaxKinds = 32;
constexpr int kMaxPrintedPairs = 12;

/// In memory that the children share. Commas separate the items of a text.
struct CommandLog {
    char commands[1024];
    char violation[12];
    char kinds[1024];
    bool hasFollowed[kMaxKinds][kMaxKinds]; ///< by the earlier kind, and then by the later
    bool hasFollowedDirectly[kMaxKinds][kMaxKinds];
};
CommandLog *g_commandLog = nullptr;

QStringList itemsIn(const char *text)
{
    return QString::fromUtf8(text).split(u',', Qt::SkipEmptyParts);
}

} // namespace

void openCommandLog()
{
    g_commandLog = static_cast<CommandLog *>(mmap(
        nullptr, sizeof(CommandLog), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
    if (g_commandLog == MAP_FAILED)
        violated("cannot use shared memory");
}

void clearCommands()
{
    g_commandLog->commands[0] = g_commandLog->violation[0] = '\0';
}

void logCommand(const QString &command)
{
    const QByteArray text = (loggedCommands() << command).join(u',').toUtf8();
    qstrncpy(g_commandLog->commands, text.constData(), sizeof(CommandLog::commands));
}

void logViolation(const QString &what)
{
    if (g_commandLog && g_commandLog != MAP_FAILED)
        qstrncpy(g_commandLog->violation, qPrintable(what), sizeof(CommandLog::violation));
}

QString loggedViolation()
{
    return QString::fromUtf8(g_commandLog->violation);
}

QStringList loggedCommands()
{
    return itemsIn(g_commandLog->commands);
}

QStringList
shrinkCommands(QStringList commands, const std::function<bool(const QStringList &)> &fails)
{
    if (commands.isEmpty() || !fails(commands))
        return {};

    for (qsizetype index = commands.size() - 1; index >= 0 && commands.size() > 1; --index) {
        QStringList fewer = commands;
        fewer.removeAt(index);
        if (fails(fewer))
            commands = fewer;
    }
    return commands;
}

void countPairs(const QStringList &kinds, const QStringList &done)
{
    Q_ASSERT(kinds.size() <= kMaxKinds);
    qstrncpy(g_commandLog->kinds, qPrintable(kinds.join(u',')), sizeof(CommandLog::kinds));
    for (qsizetype later = 0; later < done.size(); ++later) {
        for (qsizetype earlier = 0; earlier < later; ++earlier) {
            const qsizetype first = kinds.indexOf(done[earlier]);
            const qsizetype second = kinds.indexOf(done[later]);
            g_commandLog->hasFollowed[first][second] = true;
            g_commandLog->hasFollowedDirectly[first][second] |= earlier + 1 == later;
        }
    }
}

bool reportPairs()
{
    const QStringList kinds = itemsIn(g_commandLog->kinds);
    QStringList missing;
    int direct = 0;
    for (qsizetype first = 0; first < kinds.size(); ++first) {
        for (qsizetype second = 0; second < kinds.size(); ++second) {
            direct += int(g_commandLog->hasFollowedDirectly[first][second]);
            if (!g_commandLog->hasFollowed[first][second])
                missing += kinds[first] + u',' + kinds[second];
        }
    }

    const int all = int(kinds.size() * kinds.size());
    if (all > 0)
        printf(
            "%d of %d ordered pairs of commands were carried out, %d with none between\n",
            all - int(missing.size()), all, direct);
    if (!missing.isEmpty())
        printf(
            "Missing, among others: %s\n", qPrintable(missing.mid(0, kMaxPrintedPairs).join(u' ')));
    return all > 0 && missing.isEmpty();
}

} // namespace qd::opsim
