// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/client_config.h"

#include "console/client/ssh/bounded_file.h"
#include "console/client/ssh/host_pattern.h"
#include "shared/os/home_directory.h"
#include "shared/os/process.h"
#include "shared/os/system.h"
#include "shared/os/text_file.h"

#include <QCryptographicHash>
#include <QDir>
#include <QFileInfo>
#include <QNetworkInterface>
#include <QRegularExpression>
#include <QSysInfo>
#include <optional>

namespace qd::ssh {
namespace {

constexpr int kMaxConnectTimeoutSeconds = 3600;
constexpr int kMatchCommandTimeoutMs = 30'000;

bool runMatchCommand(const QString &command)
{
    const auto ended = os::runBlocking({os::commandLineArguments(command), kMatchCommandTimeoutMs});
    if (!ended)
        qWarning().noquote() << ended.error().during("Skipping a Match exec block").text();
    return ended && ended->exitCode == 0;
}

bool isLocalNetwork(const QString &subnet)
{
    return std::ranges::any_of(QNetworkInterface::allAddresses(), [&](const QHostAddress &each) {
        return each.isInSubnet(QHostAddress::parseSubnet(subnet));
    });
}

/// An unset variable stays as it is written, so that the error about the file names it.
QString expandVariables(const QString &text)
{
    static const QRegularExpression variable(R"(\$\{(\w+)\})");
    QString expanded;
    qsizetype end = 0;
    for (const QRegularExpressionMatch &match : variable.globalMatch(text)) {
        expanded += text.mid(end, match.capturedStart() - end) +
                    qEnvironmentVariable(qPrintable(match.captured(1)), match.captured());
        end = match.capturedEnd();
    }
    return expanded + text.mid(end);
}

/// Splits at white space outside quotes, up to a comment. Nothing if a quote is not closed.
std::optional<QStringList> splitArguments(QStringView text)
{
    QStringList arguments;
    QChar quote;
    bool inArgument = false;
    for (qsizetype i = 0; i < text.size(); ++i) {
        const QChar c = text[i];
        if (quote.isNull() && c.isSpace()) {
            inArgument = false;
            continue;
        }
        if (!inArgument && c == u'#')
            break;
        if (!std::exchange(inArgument, true))
            arguments.append(QString());
        if (c == u'\\' && i + 1 < text.size() && QStringView(u"\\\"' ").contains(text[i + 1]))
            arguments.last() += text[++i];
        else if (quote.isNull() && (c == u'"' || c == u'\''))
            quote = c;
        else if (!quote.isNull() && c == quote)
            quote = {};
        else
            arguments.last() += c;
    }
    return quote.isNull() ? std::optional(arguments) : std::nullopt;
}

Result<QList<ConfigFile>> readConfigFiles(const QString &pattern)
{
    QList<ConfigFile> files;
    for (const QString &name : os::expandWildcards(pattern).mid(0, kMaxConfigFiles + 1)) {
        const QFileInfo info(name);
        if (!info.isFile())
            continue;
        // It can name a command to run.
        if (!os::kHasWindowsFiles && info.permission(QFile::WriteOther))
            return fail(
                code::denied,
                QStringLiteral("%1 is writable by all users; run chmod o-w on it").arg(name));
        QD_TRY_ASSIGN(text, readBoundedFile(name, kMaxConfigBytes));
        files.append({name, decodeText(*text).value_or(*text)});
    }
    return files;
}

} // namespace

Result<Destination> Destination::parse(const QString &text)
{
    // The names can reach a ProxyCommand, so they must hold no shell syntax and no option.
    static const QRegularExpression syntax(QRegularExpression::anchoredPattern(
        R"((?:(\w[\w.@-]*)@)?(?:(\w[\w.-]*)|\[([0-9a-fA-F:.]+)\])(?::(\d+))?)"));
    const QRegularExpressionMatch match = syntax.match(text);
    const quint16 port = match.captured(4).toUShort();
    if (!match.hasMatch() || (port == 0 && !match.captured(4).isEmpty()))
        return fail(
            code::badInput,
            QStringLiteral("Invalid jump host \"%1\"; expected [USER@]HOST[:PORT]").arg(text));
    return Destination{match.captured(1), match.captured(2) + match.captured(3), port};
}

ClientConfig::ClientConfig(
    Destination destination, QString localUser, QString home, Execute execute)
    : m_destination(std::move(destination))
    , m_localUser(std::move(localUser))
    , m_home(std::move(home))
    , m_execute(std::move(execute))
{
}

Result<void> ClientConfig::parse(const ConfigFile &file, const Include &include, int depth)
{
    if (depth > kMaxIncludeDepth || ++m_fileCount > kMaxConfigFiles)
        return fail(code::limit, QStringLiteral("%1: too many included files").arg(file.path));
    static const QRegularExpression keywordPattern(R"(^([^\s=]*)\s*=?\s*)");
    bool applies = true;
    int number = 0;
    for (const QString &rawLine : QString::fromUtf8(file.text).split(u'\n')) {
        ++number;
        const QString line = rawLine.trimmed();
        if (line.isEmpty() || line.startsWith(u'#'))
            continue;
        const QRegularExpressionMatch head = keywordPattern.match(line);
        const QString keyword = head.captured(1).toLower();
        const QString rest = line.mid(head.capturedLength());
        const auto arguments =
            keyword == u"proxycommand" ? QStringList{rest} : splitArguments(rest);
        if (!arguments || arguments->isEmpty())
            return fail(
                code::corrupt, QStringLiteral("%1 line %2: %3")
                                   .arg(
                                       file.path, QString::number(number),
                                       arguments ? "missing argument" : "unclosed quote"));
        if (keyword == u"host") {
            applies = matchesPatterns(m_destination.host, *arguments);
        } else if (keyword == u"match") {
            applies = matchesCriteria(*arguments);
        } else if (applies && keyword == u"include") {
            QD_TRY(includeFiles(*arguments, include, depth + 1));
        } else if (applies && keyword != u"proxy") { // not a keyword; it names the setting below
            // ProxyJump and ProxyCommand compete: the first of either wins.
            const bool isProxy = keyword == u"proxyjump" || keyword == u"proxycommand";
            const QString name = isProxy ? QStringLiteral("proxy") : keyword;
            if (keyword == u"identityfile" || keyword == u"certificatefile" ||
                !m_settings.contains(name))
                m_settings[name] += isProxy ? QStringList{keyword, arguments->first()} : *arguments;
        }
    }
    return {};
}

Result<void>
ClientConfig::includeFiles(const QStringList &patterns, const Include &include, int depth)
{
    for (const QString &pattern : patterns) {
        QD_TRY_ASSIGN(files, include(expandVariables(pattern)));
        for (const ConfigFile &file : *files) {
            QD_TRY(parse(file, include, depth));
        }
    }
    return {};
}

/// A block with any other criterion, such as `canonical`, never applies.
bool ClientConfig::matchesCriteria(const QStringList &criteria) const
{
    const QMap<QString, QString> subjects{
        {"host", hostName()},
        {"originalhost", m_destination.host},
        {"user", user()},
        {"tagged", value("tag")},
        {"localuser", m_localUser}};
    for (qsizetype i = 0; i < criteria.size(); ++i) {
        const bool negated = criteria[i].startsWith(u'!');
        const QString name = criteria[i].mid(negated ? 1 : 0).toLower();
        bool matched = name == u"all" || name == u"final";
        if (subjects.contains(name))
            matched = matchesPatterns(subjects[name], criteria.value(++i).split(u','));
        else if (name == u"exec" && m_execute)
            matched = m_execute(expandTokens(criteria.value(++i), endpoint()));
        else if (name == u"localnetwork")
            matched = std::ranges::any_of(criteria.value(++i).split(u','), isLocalNetwork);
        else if (!matched)
            return false;
        if (matched == negated)
            return false;
    }
    return true;
}

QString ClientConfig::value(const char *keyword, const QString &fallback) const
{
    return m_settings.value(QLatin1String(keyword)).value(0, fallback);
}

QString ClientConfig::hostName() const
{
    return value("hostname", "%h").replace("%h", m_destination.host);
}

QString ClientConfig::user() const
{
    return m_destination.user.isEmpty() ? value("user", m_localUser) : m_destination.user;
}

Target ClientConfig::endpoint() const
{
    Target target;
    target.host = hostName();
    target.user = user();
    target.port = m_destination.port != 0 ? m_destination.port : value("port", "22").toUShort();
    return target;
}

QString ClientConfig::expandTokens(const QString &text, const Target &target) const
{
    const QString local = QSysInfo::machineHostName();
    const QString connection = local + target.host + QString::number(target.port) + target.user;
    const QMap<QChar, QString> tokens{
        {u'%', "%"},
        {u'd', m_home},
        {u'h', target.host},
        {u'C', QCryptographicHash::hash(connection.toUtf8(), QCryptographicHash::Sha1).toHex()},
        {u'i', QString::number(os::userId())},
        {u'k', value("hostkeyalias", m_destination.host)},
        {u'L', local.section(u'.', 0, 0)},
        {u'l', local},
        {u'n', m_destination.host},
        {u'p', QString::number(target.port)},
        {u'r', target.user},
        {u'u', m_localUser}};
    const bool inHome = QDir::fromNativeSeparators(text).startsWith(u"~/");
    QString expanded = inHome ? m_home : QString();
    for (qsizetype i = inHome ? 1 : 0; i < text.size(); ++i) {
        if (text[i] == u'%' && i + 1 < text.size() && tokens.contains(text[i + 1]))
            expanded += tokens[text[++i]];
        else
            expanded += text[i];
    }
    return expanded;
}

QStringList
ClientConfig::paths(const char *keyword, const QStringList &fallback, const Target &target) const
{
    QStringList files;
    for (const QString &file : m_settings.value(QLatin1String(keyword), fallback)) {
        if (file == u"/dev/null")
            files.append(os::nullDevice());
        else if (file != u"none" && !file.isEmpty())
            files.append(expandVariables(expandTokens(file, target)));
    }
    return files;
}

Result<QString> ClientConfig::proxyCommand(const Target &target) const
{
    const QStringList proxy = m_settings.value("proxy");
    if (proxy.isEmpty() || proxy[1] == u"none")
        return QString();
    if (proxy[0] == u"proxycommand")
        return expandTokens(proxy[1], target);
    // ssh(1) implements ProxyJump in the same way.
    QStringList hops = expandTokens(proxy[1], target).remove("ssh://").split(u',');
    for (const QString &hop : std::as_const(hops)) {
        if (!Destination::parse(hop))
            return fail(code::corrupt, QStringLiteral("Invalid ProxyJump \"%1\"").arg(proxy[1]));
    }
    const QString last = hops.takeLast();
    const QString earlier = hops.isEmpty() ? QString() : QString(" -J '%1'").arg(hops.join(u','));
    return QStringLiteral("ssh%1 -W '[%2]:%3' 'ssh://%4'")
        .arg(earlier, target.host, QString::number(target.port), last);
}

Result<Target> ClientConfig::target() const
{
    const auto isOn = [this](const char *keyword) {
        return QStringList{"yes", "true"}.contains(value(keyword).toLower());
    };
    Target target = endpoint();
    if (target.port == 0)
        return fail(code::corrupt, QStringLiteral("Invalid Port \"%1\"").arg(value("port")));
    if (const int seconds = value("connecttimeout").toInt(); seconds > 0)
        target.timeoutMs = qMin(seconds, kMaxConnectTimeoutSeconds) * 1000;

    target.identityFiles = paths("identityfile", {}, target);
    target.certificateFiles = paths("certificatefile", {}, target);
    target.identitiesOnly = isOn("identitiesonly");
    if (const QString agent = value("identityagent", "SSH_AUTH_SOCK");
        agent.startsWith(u'$') && !agent.startsWith(u"${"))
        target.agentSocket = qEnvironmentVariable(qPrintable(agent.mid(1)));
    else if (agent.startsWith(uR"(\.\pipe\)")) // the first of two backslashes was an escape
        target.agentSocket = u'\\' + agent;
    else if (agent != u"SSH_AUTH_SOCK")
        target.agentSocket = paths("identityagent", {}, target).value(0);

    const QStringList userFiles =
        paths("userknownhostsfile", {"~/.ssh/known_hosts", "~/.ssh/known_hosts2"}, target);
    target.knownHosts = userFiles.value(0, os::nullDevice());
    target.extraKnownHosts =
        userFiles.mid(1) +
        paths("globalknownhostsfile", {os::sshSystemDirectory() + "/ssh_known_hosts"}, target);
    target.hostKeyAlias = value("hostkeyalias");
    target.hashKnownHosts = isOn("hashknownhosts");
    const QString checking = value("stricthostkeychecking").toLower();
    if (isOn("stricthostkeychecking"))
        target.newHostKeys = Target::NewHostKeys::Reject;
    else if (QStringList{"accept-new", "no", "off", "false"}.contains(checking))
        target.newHostKeys = Target::NewHostKeys::Accept;

    const QStringList proxy = m_settings.value("proxy");
    if (proxy.value(0) == u"proxyjump" && proxy[1] != u"none" && !proxy[1].contains(u','))
        target.proxyJump = expandTokens(proxy[1], target).remove("ssh://");
    return proxyCommand(target).map([&target](const QString &command) {
        target.proxyCommand = command;
        return target;
    });
}

Result<Target> resolveDestination(const QString &text)
{
    QD_TRY_ASSIGN(destination, Destination::parse(text));
    const QDir userDirectory(fullPath("~/.ssh"));
    ClientConfig config(*destination, os::accountName(), homeDirectory(), runMatchCommand);
    for (const auto &top :
         {std::pair(userDirectory, "config"), {QDir(os::sshSystemDirectory()), "ssh_config"}}) {
        const auto include = [&top](const QString &pattern) {
            return readConfigFiles(top.first.filePath(fullPath(pattern)));
        };
        const ConfigFile root{top.first.path(), QByteArray("Include ") + top.second};
        if (const auto parsed = config.parse(root, include); !parsed)
            return fail(parsed.error().during("Invalid SSH configuration"));
    }
    auto target = config.target();
    if (!target)
        return fail(target.error().during("Invalid SSH configuration"));
    if (target->identityFiles.isEmpty()) {
        for (const char *name : {"id_rsa", "id_ecdsa", "id_ed25519"}) {
            if (userDirectory.exists(name))
                target->identityFiles.append(userDirectory.filePath(name));
        }
    }
    return target;
}

} // namespace qd::ssh
