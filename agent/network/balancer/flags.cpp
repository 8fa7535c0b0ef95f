// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/flags.h"

#include "shared/base/invalid.h"
#include "shared/options/go_parser.h"

#include <QCoreApplication>
#include <QDateTime>
#include <QFileInfo>
#include <QSysInfo>
#include <cstdio>

namespace qd::balancer {
namespace {

const QStringList kSeverityNames{"DEBUG", "INFO", "WARNING", "ERROR"};
const QStringList kSwitchOn{"1", "t", "true"};
const QStringList kSwitchOff{"0", "f", "false"};

} // namespace

Result<Flags> Flags::parse(const QStringList &arguments, const QList<Flag> &known)
{
    using Kind = options::Token::Kind;
    QList<options::Spec> specs{{"h"}, {"help"}};
    for (const Flag &flag : known)
        specs.append({flag.name, flag.value != nullptr});
    Flags out;
    for (options::GoParser parser(arguments); !parser.atEnd();) {
        const options::Token token = parser.next(specs);
        if (token.kind == Kind::MissingValue)
            return invalid("flag needs an argument: -" + token.name);
        if (token.kind == Kind::UnknownOption)
            return invalid("flag provided but not defined: -" + token.name);
        if (token.kind != Kind::Option)
            return invalid(QStringLiteral("unexpected argument \"%1\"").arg(token.text));
        if (!specs[token.specIndex].takesValue &&
            !(kSwitchOn + kSwitchOff).contains(token.value, Qt::CaseInsensitive))
            return invalid(QStringLiteral("-%1 takes true or false").arg(token.name));
        out[token.name == u"h" ? "help" : token.name].append(token.value);
    }
    return out;
}

QString Flags::text(const char *name, const QString &fallback) const
{
    const QStringList all = value(name);
    return all.isEmpty() ? fallback : all.last();
}

bool Flags::isOn(const char *name) const
{
    return kSwitchOn.contains(text(name), Qt::CaseInsensitive);
}

Result<int> Flags::number(const char *name, int fallback, int lowest, int highest) const
{
    bool ok = false;
    const int given = text(name, QString::number(fallback)).toInt(&ok);
    if (ok && given >= lowest && given <= highest)
        return given;
    return invalid(QStringLiteral("invalid -%1 \"%2\"; expected a number from %3 to %4")
                       .arg(name, text(name), QString::number(lowest), QString::number(highest)));
}

void printHelp(const char *introduction, const QList<Flag> &known)
{
    std::printf("%s\n\nFlags:\n", introduction);
    for (const Flag &flag : known)
        std::printf(
            "  -%-30s%s\n", (QByteArray(flag.name) + ' ' + flag.value).constData(), flag.help);
}

void CommandLog::write(Severity severity, const QString &message) const
{
    if (severity < m_level)
        return;
    const QString line =
        QStringLiteral("%1 %2 %3[%4]: %5 %6")
            .arg(
                QDateTime::currentDateTimeUtc().toString(Qt::ISODate), QSysInfo::machineHostName(),
                QFileInfo(QCoreApplication::arguments().first()).fileName(),
                QString::number(QCoreApplication::applicationPid()), kSeverityNames[int(severity)],
                QString(message).replace(u'\n', "\\n"));
    std::fprintf(stderr, "%s\n", qUtf8Printable(line));
    std::fflush(stderr);
}

Result<void> CommandLog::setLevel(const QString &name)
{
    static const QMap<QString, QString> aliases{
        {"WARN", "WARNING"}, {"FATAL", "ERROR"}, {"PANIC", "ERROR"}};
    const qsizetype at = kSeverityNames.indexOf(aliases.value(name.toUpper(), name.toUpper()));
    if (at < 0)
        return invalid(
            QStringLiteral("invalid log level \"%1\"; expected debug, info, warn or error")
                .arg(name));
    m_level = Severity(at);
    return {};
}

QString CommandLog::level() const
{
    return m_level == Severity::Warning ? "WARN" : kSeverityNames[int(m_level)];
}

} // namespace qd::balancer
