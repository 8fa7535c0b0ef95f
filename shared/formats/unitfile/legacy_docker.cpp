// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/legacy_docker.h"

#include <QRegularExpression>

namespace qd::unitfile {
namespace {

struct RemovedDockerFlag {
    const char *verb;
    const char *flag;
    const char *advice;
};

constexpr RemovedDockerFlag kRemovedDockerFlags[] = {
    {"run", "-n", "use --network=none to disable the network"},
    {"run", "--networking", "use --network=none to disable the network"},
    {"run", "--cpuset", "use --cpuset-cpus"},
    {"run", "-lxc-conf", "remove it"},
    {"run", "--lxc-conf", "remove it"},
    {"tag", "-f", "remove it"},
    {"tag", "--force", "remove it"},
    {"pull", "-t", "use IMAGE:TAG"},
    {"login", "-e", "remove it and its value"},
    {"login", "--email", "remove it and its value"}};

/// Empty if today's Docker reads the flag as it was meant.
QString adviceForDockerFlag(const QString &verb, const QString &flag)
{
    static const QRegularExpression singleDash(
        R"(\A-(rm|name|link|dns|entrypoint|expose|privileged|volumes-from|cidfile|sig-proxy|)"
        R"(no-cache|no-stdin|notrunc|format|signal)\z)");
    for (const RemovedDockerFlag &removed : kRemovedDockerFlags) {
        if (verb == QLatin1String(removed.verb) && flag == QLatin1String(removed.flag))
            return QLatin1String(removed.advice);
    }
    if (flag == u"-notrunc")
        return QStringLiteral("use --no-trunc");
    return flag.contains(singleDash) ? QStringLiteral("use -") + flag : QString();
}

bool takesDockerValue(const QString &verb, const QString &flag)
{
    static const QRegularExpression isSwitch(
        R"(\A(-[ditPqf]+|--?(rm|privileged|detach|interactive|tty|init|read-only|publish-all|)"
        R"(sig-proxy|no-[a-z]+|oom-kill-disable|force|quiet))\z)");
    return !flag.contains(isSwitch) || (verb != u"run" && flag == u"-t");
}

/// Reads the flags of each Docker command in `value`, also within a shell's script. They end at the
/// first operand, because what follows an image belongs to the container.
QStringList dockerFlagWarnings(const QString &value)
{
    static const QRegularExpression word(R"re((?:"[^"]{0,999}+"|'[^']{0,999}+'|\S)++)re");
    static const QRegularExpression command(R"((?<![\w.-])docker\s++([a-z]++)(?=\s))");
    // Checked once here, because each match would check the whole rest of the text again.
    if (!value.isValidUtf16())
        return {};
    constexpr auto kNormal = QRegularExpression::NormalMatch;
    constexpr auto kChecked = QRegularExpression::DontCheckSubjectStringMatchOption;
    QStringList warnings;
    qsizetype position = 0;
    for (auto found = command.match(value); found.hasMatch();
         found = command.match(value, position, kNormal, kChecked)) {
        const QString verb = found.captured(1) == u"create" ? "run" : found.captured(1);
        position = found.capturedEnd();
        bool isValue = false;
        for (auto words = word.globalMatch(value, position, kNormal, kChecked); words.hasNext();) {
            const QRegularExpressionMatch next = words.next();
            const QString text = next.captured();
            const bool isSkipped = std::exchange(isValue, false) || text.startsWith(u'$');
            if (!isSkipped && !text.startsWith(u'-'))
                break;
            position = next.capturedEnd();
            if (isSkipped)
                continue;
            const QString flag = text.section(u'=', 0, 0);
            isValue = flag == text && takesDockerValue(verb, flag);
            if (const QString advice = adviceForDockerFlag(verb, flag); !advice.isEmpty())
                warnings.append(
                    QStringLiteral("Docker no longer accepts the flag %1; %2.").arg(flag, advice));
        }
    }
    warnings.removeDuplicates();
    return warnings;
}

} // namespace

QList<Problem> checkLegacyDocker(const UnitFile &file)
{
    static const QRegularExpression oldBridge(R"((?<![\d.])172\.17\.42\.1(?!\d|/\d))");
    QList<Problem> problems;
    for (const Option &option : file.options) {
        const bool isCommand = option.name.startsWith(u"Exec");
        if (!isCommand && option.name != u"Environment")
            continue;
        for (const QString &warning : isCommand ? dockerFlagWarnings(option.value) : QStringList())
            problems.append({option.line, Problem::Warning, warning});
        if (option.value.contains(oldBridge))
            problems.append(
                {option.line, Problem::Warning,
                 QStringLiteral("172.17.42.1 is no longer the address of Docker's bridge; use "
                                "${COREOS_PRIVATE_IPV4} in the command, with "
                                "EnvironmentFile=/etc/environment.")});
    }
    return problems;
}

} // namespace qd::unitfile
