// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/help.h"

#include "console/cli/core/arguments.h"

#include <QSet>
#include <algorithm>

namespace qd::cli {
namespace {

using Pair = std::pair<QString, QString>;

QString columns(const QList<Pair> &rows)
{
    qsizetype width = 0;
    for (const Pair &row : rows)
        width = std::max(width, row.first.size());
    QString out;
    for (const Pair &row : rows)
        out += QStringLiteral("  %1  %2\n").arg(row.first, -int(width)).arg(row.second);
    return out;
}

QString shown(const Option &option)
{
    QString out = option.letter.isNull() ? QStringLiteral("    ")
                                         : QStringLiteral("-%1, ").arg(option.letter);
    out += QStringLiteral("--") + option.name;
    if (!option.value.isEmpty())
        out += option.maybe.isEmpty() ? QLatin1Char(' ') + option.value
                                      : QStringLiteral(" [%1]").arg(option.value);
    return out;
}

QString shown(const Argument &argument)
{
    switch (argument.count) {
    case Argument::Count::One:
        break;
    case Argument::Count::Optional:
        return QStringLiteral("[%1]").arg(argument.name);
    case Argument::Count::Many:
        return argument.name + QStringLiteral("...");
    case Argument::Count::Any:
    case Argument::Count::Rest:
        return QStringLiteral("[%1...]").arg(argument.name);
    }
    return argument.name;
}

/// Those of an applet that has many are only in the list below.
QString optionsInUsage(const Applet &applet)
{
    constexpr qsizetype kMost = 12;
    if (applet.hidden || applet.options.size() > kMost)
        return QStringLiteral(" [OPTIONS]");
    QString out;
    for (const Option &option : applet.options) {
        const QString name = option.letter.isNull() ? QStringLiteral("--") + option.name
                                                    : QStringLiteral("-") + option.letter;
        const QString value =
            option.maybe.isEmpty() ? option.value : QStringLiteral("[%1]").arg(option.value);
        out += option.value.isEmpty() ? QStringLiteral(" [%1]").arg(name)
                                      : QStringLiteral(" [%1 %2]").arg(name, value);
    }
    return out;
}

QString usageOf(const Applet &applet)
{
    constexpr qsizetype kMaxWidth = 130;
    const QString options = optionsInUsage(applet);
    QString out = QStringLiteral("usage: qdctl ") + applet.name() + options;
    for (const Argument &argument : applet.arguments)
        out += QLatin1Char(' ') + shown(argument);
    if (out.size() > kMaxWidth && !options.isEmpty())
        out.replace(options, QStringLiteral(" [OPTIONS]"));
    return out + QLatin1Char('\n');
}

QList<Pair> exitsOf(const QStringList &own)
{
    QList<Pair> rows{
        {QStringLiteral("0"), QStringLiteral("success")},
        {QStringLiteral("1"), QStringLiteral("the request was rejected or failed")},
        {QStringLiteral("2"), QStringLiteral("invalid command line")},
        {QStringLiteral("3"), QStringLiteral("the cluster is unreachable or did not respond")}};
    for (const QString &line : own) {
        const QString status = line.section(QLatin1Char(' '), 0, 0);
        const QString text = line.section(QLatin1Char(' '), 1);
        const auto it = std::find_if(
            rows.begin(), rows.end(), [&](const Pair &row) { return row.first == status; });
        if (it != rows.end())
            it->second = text;
        else
            rows.append({status, text});
    }
    return rows;
}

QList<Pair> optionsOf(const Applet &applet)
{
    QList<Pair> rows;
    for (const Option &option : applet.options)
        rows.append({shown(option), option.help});
    for (Option option : commonOptions()) {
        if (std::ranges::count(applet.options, option.letter, &Option::letter) > 0)
            option.letter = {}; // the applet's own option has precedence
        const bool json = option.name == QLatin1String("json");
        if (option.name != QLatin1String("version") && (!json || applet.json))
            rows.append({shown(option), option.help});
    }
    return rows;
}

QList<Pair> argumentsOf(const Applet &applet)
{
    QList<Pair> rows;
    for (const Argument &argument : applet.arguments)
        rows.append({argument.name, argument.help});
    return rows;
}

QList<Pair> globalOptionRows()
{
    QList<Pair> rows;
    for (const Option &option : commonOptions())
        rows.append({shown(option), option.help});
    return rows;
}

struct HelpSection {
    QString title;
    QList<Pair> commands; ///< first word and summary; an empty summary is the applet's own
};

QList<HelpSection> declaredSections()
{
    return {
        {"daily use",
         {{"app", "Inspect, restart, update, back up and restore applications."},
          {"compose", "Run the services of a Compose file as an application."},
          {"cluster", "Check the cluster's health, check an upgrade and issue tokens."},
          {"doctor", {}},
          {"logs", {}},
          {"events", {}},
          {"backup", "Take, schedule, browse and test backups."},
          {"trash", "Restore deleted namespaces, applications and volumes."},
          {"volume", "List, move and restore persistent volumes."},
          {"node", "List, cordon, drain and remove nodes."},
          {"unit", "Submit, edit, start, stop and roll out cluster units."},
          {"update", "Follow and control the rollout of releases."}}},
        {"workloads and monitoring",
         {{"automation", "Run scripts in the cluster: on a schedule, on events or always."},
          {"pod", "List pods and perform rolling updates."},
          {"container", "Run, inspect and stop containers."},
          {"image", "Pull, import and remove container images."},
          {"store", "Read, write and watch v2 keys."},
          {"kv", "Read, export and import v3 keys, and list their leases."},
          {"journal", {}},
          {"trace", "Trace processes, live or from a file."},
          {"audit", {}},
          {"top", {}},
          {"capture", {}},
          {"alert", "Send alerts to webhooks or by mail, and silence them."},
          {"monitoring", "Serve Prometheus metrics and forward logs."}}},
        {"administration",
         {{"raft", "Inspect Raft, transfer leadership and restart agents."},
          {"network", "Inspect, test and encrypt the overlay network."},
          {"mesh", "Connect nodes on different networks."},
          {"systemctl", "Manage the units of one node."},
          {"systemd-run", {}},
          {"cloud-config", "Validate, preview and set a node's user data."},
          {"access", "Invite and remove users, revoke certificates, and rotate the CA."},
          {"token", "List and revoke tokens. To create one, run qdctl cluster token."},
          {"ingress", "Serve Ingresses and units over HTTP and HTTPS."},
          {"certificate", "Issue and renew the certificates of the ingress."},
          {"address", "Manage floating addresses and their pools."},
          {"encryption", "Encrypt the secrets in the store, and rotate the key."},
          {"autonomy", "Let nodes run their workloads without a quorum."},
          {"release", "Publish and remove releases."},
          {"channel", "Assign releases to channels."},
          {"locksmith", "Manage the reboot lock."}}},
        {"setup and tools",
         {{"pair", {}}, {"profile", "List, select and remove cluster profiles."}}}};
}

/// The overview. A command that no section declares goes into the last one.
QList<HelpSection> helpSections(const QList<Applet> &applets)
{
    QList<HelpSection> sections = declaredSections();
    QSet<QString> listed;
    for (const HelpSection &section : std::as_const(sections)) {
        for (const Pair &command : section.commands)
            listed.insert(command.first);
    }
    QHash<QString, QString> summaries;
    for (const Applet &applet : applets) {
        const QString &word = applet.words.first();
        summaries.insert(word, applet.summary);
        if (!applet.hidden && !listed.contains(word))
            sections.last().commands.append({word, {}});
        listed.insert(word);
    }
    for (HelpSection &section : sections) {
        section.commands.removeIf([&](const Pair &one) { return !summaries.contains(one.first); });
        for (Pair &command : section.commands) {
            if (command.second.isEmpty())
                command.second = summaries.value(command.first);
        }
    }
    return sections;
}

QString overviewOf(const QList<Applet> &applets)
{
    QString out = "Manage a Quarterdeck cluster. For details, run qdctl help COMMAND.\n";
    for (const HelpSection &section : helpSections(applets)) {
        out += section.title + ":\n";
        for (const Pair &command : section.commands)
            out +=
                QStringLiteral("  %1  %2\n").arg(command.first.leftJustified(12), command.second);
    }
    return out;
}

/// One line of text that roff prints literally.
QString roffLine(QString text)
{
    text.replace(u'\\', "\\e").replace(u'-', "\\-").replace(u'\'', "\\(aq").replace(u'`', "\\(ga");
    text.replace(u'~', "\\(ti").replace(u'^', "\\(ha").replace(u'\n', u' ');
    return "\\&" + text + u'\n';
}

QString roffList(const QString &heading, const QList<Pair> &rows)
{
    QString out = rows.isEmpty() ? QString() : ".SS " + heading + u'\n';
    for (const Pair &row : rows)
        out += ".TP\n.B\n" + roffLine(row.first.trimmed()) + roffLine(row.second);
    return out;
}

QString roffHeader(const QString &name, const QString &summary)
{
    return QStringLiteral(".TH %1 1 \"\" \"Quarterdeck " QD_VERSION
                          "\"\n.nh\n.ad l\n.SH NAME\n%2 \\- %3")
        .arg(name.toUpper(), name, roffLine(summary));
}

QString roffCommand(const Applet &applet)
{
    QString out = ".SH QDCTL " + applet.name().toUpper() + "\n.B\n" +
                  roffLine(usageOf(applet).section(u' ', 1).trimmed()) + ".PP\n" +
                  roffLine(applet.summary + u' ' + applet.details) +
                  roffList("Arguments", argumentsOf(applet)) +
                  roffList("Options", optionsOf(applet)) + ".SS Examples\n";
    for (const QString &example : applet.examples)
        out += roffLine(example) + ".br\n";
    return out + roffList("Exit status", exitsOf(applet.exits));
}

} // namespace

QMap<QString, QString> manPages(const QList<Applet> &applets)
{
    QMap<QString, QString> pages;
    QString index = roffHeader("qdctl", "manage a Quarterdeck cluster") +
                    ".SH SYNOPSIS\n.B qdctl\nCOMMAND [OPTIONS]\n.SH COMMANDS\n";
    for (HelpSection &section : helpSections(applets)) {
        for (Pair &command : section.commands) {
            const QString name = "qdctl-" + command.first;
            QString page = roffHeader(name, command.second);
            for (const Applet &applet : applets) {
                if (!applet.hidden && applet.words.first() == command.first)
                    page += roffCommand(applet);
            }
            pages.insert(name + ".1", page + ".SH SEE ALSO\n.BR qdctl (1)\n");
            command.first = name + "(1)";
        }
        index += roffList(section.title.at(0).toUpper() + section.title.mid(1), section.commands);
    }
    pages.insert(
        "qdctl.1", index + ".SH ALL COMMANDS\n" + roffList("Options", globalOptionRows()) +
                       roffList("Exit status", exitsOf({})));
    return pages;
}

QString helpOfGroup(const QList<Applet> &applets, const QStringList &group)
{
    QList<Pair> rows;
    for (const Applet &applet : applets) {
        if (applet.hidden || applet.words.mid(0, group.size()) != group)
            continue;
        QString name = applet.name();
        for (const Argument &argument : applet.arguments)
            name += QLatin1Char(' ') + shown(argument);
        rows.append({name, applet.summary});
    }
    const QString words = (QStringList{QStringLiteral("qdctl")} + group).join(QLatin1Char(' '));
    QString out = QStringLiteral("usage: %1 COMMAND [OPTIONS]\n").arg(words);
    if (group.isEmpty())
        out += overviewOf(applets);
    else
        out += QStringLiteral("\ncommands (see qdctl COMMAND --help for details):\n") +
               columns(rows) + u'\n';
    out +=
        QStringLiteral("global options (allowed in any position):\n") + columns(globalOptionRows());
    if (!group.isEmpty()) // the overview must fit one screen
        out += QStringLiteral("\nexit status:\n") + columns(exitsOf({}));
    return out;
}

QString helpOf(const Applet &applet)
{
    QString out = usageOf(applet) + QLatin1Char('\n') + applet.summary + QLatin1Char('\n');
    if (!applet.details.isEmpty())
        out += applet.details + QLatin1Char('\n');
    if (!applet.arguments.isEmpty())
        out += QStringLiteral("\narguments:\n") + columns(argumentsOf(applet));
    out += QStringLiteral("\noptions:\n") + columns(optionsOf(applet));
    out += QStringLiteral("\nexamples:\n");
    for (const QString &example : applet.examples)
        out += QStringLiteral("  ") + example + QLatin1Char('\n');
    return out + QStringLiteral("\nexit status:\n") + columns(exitsOf(applet.exits));
}

} // namespace qd::cli
