// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/routes/options.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/base/visible.h"

#include <QCryptographicHash>
#include <QHostAddress>
#include <QRegularExpression>

namespace qd::routes {
namespace {

constexpr qsizetype kMaxValueLength = 16'384;
constexpr qsizetype kMaxRanges = 256;
constexpr qsizetype kMaxHeaders = 32;
constexpr int kMaxSeconds = 86'400;
constexpr QLatin1String kPlainMark("{PLAIN}");

QStringList itemsOf(QString text)
{
    return text.replace(u',', u' ').simplified().split(u' ', Qt::SkipEmptyParts);
}

QStringList linesOf(QString text)
{
    return text.replace("\r\n", "\n").split(u'\n', Qt::SkipEmptyParts);
}

/// The others frame the message.
bool isSettableHeader(const QString &name)
{
    return matchesWhole(
        name, R"((?!(content-length|transfer-encoding|connection|upgrade|te)$)[a-z][\w-]{0,63})");
}

template <QString Options::*field>
bool readText(Options &options, const QString &value)
{
    options.*field = value;
    return true;
}

bool readAccessLog(Options &options, const QString &value)
{
    options.hasAccessLog = value == u"true";
    return true;
}

template <QStringList Options::*field>
bool readRanges(Options &options, const QString &value)
{
    options.*field = parseRanges(value).value_or(QStringList());
    return !(options.*field).isEmpty();
}

template <Options::Headers Options::*field>
bool readHeaders(Options &options, const QString &value)
{
    for (const QString &line : linesOf(value)) {
        const QString name = line.section(u':', 0, 0).trimmed().toLower();
        if (!isSettableHeader(name) || !matchesWhole(line, "[^:]+:[ -~]{0,4096}"))
            return false;
        (options.*field).insert(name, line.section(u':', 1).trimmed());
    }
    return (options.*field).size() <= kMaxHeaders;
}

bool readIdentityHeaders(Options &options, const QString &value)
{
    const QStringList &names = options.identityHeaders = itemsOf(value.toLower());
    return names.size() <= kMaxHeaders && std::ranges::all_of(names, isSettableHeader) &&
           !names.contains(u"host");
}

/// The cost of a hash is bounded, because HAProxy computes it in a thread that serves all routes.
bool readUsers(Options &options, const QString &value)
{
    constexpr const char *kHash =
        R"(\{SHA\}[A-Za-z0-9+/]{27}=|\$2[aby]\$(0[4-9]|1[0-2])\$[./A-Za-z0-9]{53}|)"
        R"(\$(apr1|1|5|6)\$[./A-Za-z0-9]{1,16}\$[./A-Za-z0-9]{22,86})";
    for (const QString &line : linesOf(value)) {
        if (line.startsWith(u'#'))
            continue;
        for (const QString &entry : line.contains(kPlainMark) ? QStringList{line} : itemsOf(line)) {
            const QString name = entry.section(u':', 0, 0);
            QString hash = entry.section(u':', 1);
            if (matchesWhole(hash, R"(\{PLAIN\}.{1,128})")) {
                const QByteArray plain = hash.mid(kPlainMark.size()).toUtf8();
                hash =
                    "{SHA}" + QCryptographicHash::hash(plain, QCryptographicHash::Sha1).toBase64();
            }
            if (!matchesWhole(name, R"([\w.@+-]{1,64})") || !matchesWhole(hash, kHash))
                return false;
            options.users.insert(name, hash);
        }
    }
    return !options.users.isEmpty();
}

/// In the syntax of nginx's password files.
QString plainUsers(const QString &passwords)
{
    QString file;
    for (const QString &line : linesOf(passwords))
        file += line.section(u':', 0, 0) + u':' + kPlainMark + line.section(u':', 1) + u'\n';
    return file;
}

bool readPasswords(Options &options, const QString &value)
{
    return readUsers(options, plainUsers(value));
}

bool readAuthUrl(Options &options, const QString &value)
{
    options.authUrl = QUrl(QString(value).replace("$host", kOwnHost), QUrl::StrictMode);
    if (options.authUrl.isValid() && options.authUrl.path().isEmpty())
        options.authUrl.setPath("/");
    return options.authUrl.isValid() && !options.authUrl.host().isEmpty();
}

bool readRate(Options &options, const QString &value)
{
    const QString period = value.section(u'/', 1);
    const qint64 seconds = secondsOf(period.size() == 1 ? QString(u'1' + period) : period);
    options.rateRequests = value.section(u'/', 0, 0).toInt();
    options.rateSeconds = int(seconds);
    return seconds > 0 && seconds <= kMaxSeconds;
}

bool readPrefix(Options &options, const QString &value)
{
    options.prefix = value.endsWith(u'/') ? value.chopped(1) : value;
    return true;
}

bool readBodyLimit(Options &options, const QString &value)
{
    const QString size = value.toLower().remove(u'i').remove(u'b');
    const qsizetype power = QStringView(u"kmg").indexOf(size.back()) + 1;
    options.maxBodyBytes = size.chopped(power > 0 ? 1 : 0).toLongLong() << (10 * power);
    return true;
}

bool readConnectTimeout(Options &options, const QString &value)
{
    options.connectSeconds = int(std::min<qint64>(secondsOf(value), kMaxSeconds));
    return true;
}

struct Spec {
    const char *name;
    const char *pattern; ///< null for a list
    const char *expected;
    bool (*read)(Options &, const QString &) = nullptr; ///< see isBackendOption()
};

constexpr const char *kRangesHint = "up to 256 IP addresses, or ranges such as 10.0.0.0/24";
constexpr const char *kHeadersHint = "up to 32 lines such as \"X-Frame-Options: DENY\"";
constexpr const char *kTimePattern = "[1-9][0-9]{0,6}[smhd]?";

/// The ingress closes a route with an unknown annotation only if its name has a word such as "auth"
/// or "allow-list". A new restriction needs such a name, so that it is safe during an upgrade.
constexpr Spec kSpecs[] = {
    {"allow-list", nullptr, kRangesHint, readRanges<&Options::allowed>},
    {"deny-list", nullptr, kRangesHint, readRanges<&Options::denied>},
    {"password", nullptr, "USER:PASSWORD", readPasswords},
    {"users", nullptr, "USER:HASH from htpasswd, with a bcrypt cost of at most 12", readUsers},
    {"auth-secret", "[a-z0-9.-]{1,253}", "the name of a Secret in the route's namespace",
     readText<&Options::secret>},
    {"auth-realm", R"([!#-\[\]-~][ !#-\[\]-~]{0,127})", "ASCII text without quotes",
     readText<&Options::realm>},
    {"auth-url", R"(https?://(\$host|[\w.-]{1,253})(:\d{1,5})?([/?][!%-~]{0,1024})?)",
     "a URL such as http://login:4180/oauth2/auth", readAuthUrl},
    {"auth-signin",
     R"((?=.{1,1024}$)(https?://|/|\$scheme://))"
     R"(([!-#%-~]|\$(scheme|(http_)?host|request_method|(escaped_)?request_uri)\b)*)",
     "a URL such as https://login.example.com/oauth2/start", readText<&Options::signInUrl>},
    {"auth-headers", nullptr, "up to 32 names such as Remote-User", readIdentityHeaders},
    {"rate-limit", R"([1-9]\d{0,6}/\d{0,5}[smhd])",
     "requests in up to a day, such as 100/m or 50/10s", readRate},
    {"request-headers", nullptr, kHeadersHint, readHeaders<&Options::requestHeaders>},
    {"response-headers", nullptr, kHeadersHint, readHeaders<&Options::responseHeaders>},
    {"strip-prefix", R"((/[\w.~-]{1,64}){1,16}/?)", "a path such as /api", readPrefix},
    {"body-limit", R"((?i)\d{1,15}|\d{1,9}[kmg]i?b?)", "a size such as 10M", readBodyLimit},
    {"access-log", "true|false", "true or false", readAccessLog},
    {"connect-timeout", kTimePattern, "seconds, or a time such as 1m", readConnectTimeout},
    {"timeout", kTimePattern, "seconds, or a time such as 2h"},
    {"backend-protocol", "https?|h2c?|grpcs?", "http, https, h2c, h2, grpc or grpcs"},
    {"issuer", "cluster|none", "cluster or none"},
    {"open-ports", R"([1-9]\d{0,4}(, ?[1-9]\d{0,4}){0,63})", "published ports, such as 8080,8443"},
    {"redirect", "https?://[!-~]{1,1016}", "an http or https URL"},
    {"ssl-redirect", "true|false", "true or false"}};

const Spec *specOf(const QString &name)
{
    const Spec *found = std::ranges::find_if(
        kSpecs, [&name](const Spec &spec) { return name == QLatin1String(spec.name); });
    return found == std::end(kSpecs) ? nullptr : found;
}

} // namespace

QStringList optionNames()
{
    QStringList names;
    for (const Spec &spec : kSpecs)
        names << spec.name;
    return names;
}

bool isList(const QString &name)
{
    const Spec *spec = specOf(name);
    return spec && !spec->pattern;
}

void declare(Declaration &declaration, const QString &name, const QString &value)
{
    QString &declared = declaration[name];
    declared = isList(name) && !declared.isEmpty() ? declared + u'\n' + value : value;
}

Result<Declaration> declarationOf(const QStringList &assignments)
{
    Declaration declaration;
    for (const QString &word : assignments) {
        QD_TRY(require(word.contains(u'='), "Expected --option NAME=VALUE"));
        declare(declaration, word.section(u'=', 0, 0), word.section(u'=', 1));
    }
    return declaration;
}

Result<Options> parseOptions(const Declaration &declaration)
{
    Options options;
    for (const auto &[name, value] : declaration.asKeyValueRange()) {
        const Spec *spec = specOf(name);
        if (!spec)
            return invalid(
                "Unknown option \"" + visible(name.left(64)) +
                "\". Available: " + optionNames().join(", "));
        if (value.size() > kMaxValueLength)
            return invalid(name + " is longer than 16,384 characters");
        if ((spec->pattern && !matchesWhole(value, spec->pattern)) ||
            (spec->read && !spec->read(options, value))) {
            const QString quoted = " \"" + visible(value.left(64)) + u'"';
            return invalid(
                "Invalid " + name + (isConfidential(name) ? QString() : quoted) + "; expected " +
                spec->expected);
        }
    }
    const bool asks = !options.authUrl.isEmpty();
    QD_TRY(require(!asks || !options.hasPassword(), "Use either a password or auth-url"));
    QD_TRY(require(asks || options.signInUrl.isEmpty(), "auth-signin needs auth-url"));
    for (const QString name : {"auth-headers", "auth-realm"}) {
        if (declaration.contains(name) && !options.hasLogin())
            return invalid(name + " needs a password or auth-url");
    }
    return options;
}

bool isBackendOption(const QString &name)
{
    const Spec *spec = specOf(name);
    return spec && !spec->read;
}

bool isRestriction(const QString &name)
{
    return name.startsWith(u"auth-") || name.endsWith(u"-list") || isConfidential(name);
}

bool isRestricted(const Declaration &declaration)
{
    return std::any_of(declaration.keyBegin(), declaration.keyEnd(), isRestriction);
}

bool isConfidential(const QString &name)
{
    return name == u"password" || name == u"users";
}

QByteArray moveUsersToSecret(Declaration &declaration, const QString &secret)
{
    QString file = plainUsers(declaration.take("password"));
    file += declaration.take("users");
    if (!file.isEmpty())
        declaration.insert("auth-secret", secret);
    return file.toUtf8();
}

QStringList describeRestrictions(const Options &options)
{
    QStringList phrases;
    if (!options.allowed.isEmpty())
        phrases << "from " + options.allowed.join(u' ');
    if (!options.denied.isEmpty())
        phrases << "not from " + options.denied.join(u' ');
    if (options.hasPassword())
        phrases << "password";
    if (!options.authUrl.isEmpty())
        phrases << "login at " + options.authUrl.host().replace(kOwnHost, "this host");
    return phrases;
}

Result<QStringList> parseRanges(const QString &text)
{
    // Qt would also read "10.1" and octal numbers.
    constexpr const char *kRange =
        R"((((0|[1-9]\d*)\.){3}(0|[1-9]\d*)|(?i)[\da-f]*:[\da-f:]+)(/\d{1,3})?)";
    const QString error = QStringLiteral("Invalid address list; expected ") + kRangesHint;
    QStringList ranges = itemsOf(text);
    QD_TRY(require(!ranges.isEmpty() && ranges.size() <= kMaxRanges, error));
    for (QString &range : ranges) {
        const auto [address, length] = QHostAddress::parseSubnet(range);
        QD_TRY(require(matchesWhole(range, kRange) && !address.isNull(), error));
        range = address.toString() + u'/' + QString::number(length);
    }
    return ranges;
}

qint64 secondsOf(const QString &text)
{
    static const QRegularExpression form(R"(\A([0-9]{1,12})([smhd]?)\z)");
    static const QHash<QString, int> units{{"m", 60}, {"h", 3'600}, {"d", 86'400}};
    const QRegularExpressionMatch match = form.match(text.trimmed());
    const qint64 count = match.hasMatch() ? match.captured(1).toLongLong() : text.toInt();
    return std::max<qint64>(count * units.value(match.captured(2), 1), 0);
}

} // namespace qd::routes
