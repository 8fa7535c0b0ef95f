// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/engine/registries.h"

#include "shared/base/nesting_limits.h"

#include <QRegularExpression>
#include <fnmatch.h>

#define TOML_EXCEPTIONS 0
// Some malformed table headers fail an assertion just before they are reported as errors.
#define TOML_ASSERT(expr) static_assert(true)
#include <toml++/toml.h>

namespace qd::images {
namespace {

/// A key of a pull secret as HOST[:PORT][/PATH].
QString secretPattern(QString key)
{
    static const QRegularExpression scheme(R"(\Ahttps?://)");
    static const QRegularExpression version(R"(\A([^/]*)/v[12]/)");
    key.remove(scheme).replace(version, "\\1/");
    return key.indexOf(u'/') == key.size() - 1 ? key.section(u'/', 0, 0) : key;
}

bool secretMatches(const QString &key, const Reference &reference)
{
    const QString pattern = secretPattern(key);
    const QString host = pattern.section(u'/', 0, 0);
    if (!reference.repository.startsWith(pattern.section(u'/', 1)))
        return false;
    if (host == reference.registry)
        return true;
    const QStringList globs = host.section(u':', 0, 0).split(u'.');
    const QStringList labels = reference.registry.section(u':', 0, 0).split(u'.');
    return host.section(u':', 1) == reference.registry.section(u':', 1) &&
           std::ranges::equal(globs, labels, [](const QString &glob, const QString &label) {
               return fnmatch(qUtf8Printable(glob), qUtf8Printable(label), 0) == 0;
           });
}

QString textIn(const toml::table &table, const char *key)
{
    QString text = QString::fromStdString(table[key].value_or(std::string()));
    while (text.endsWith(u'/'))
        text.chop(1);
    return text;
}

/// `rest` is what follows the entry's prefix in the image's name.
Result<QList<PullSource>> sourcesOfEntry(const toml::table &entry, const QString &rest)
{
    const bool isByDigest = rest.contains(u'@');
    QList<const toml::table *> endpoints;
    if (const toml::array *const mirrors = entry["mirror"].as_array()) {
        for (const toml::node &node : *mirrors) {
            const toml::table *const mirror = node.as_table();
            const QString use = mirror ? textIn(*mirror, "pull-from-mirror") : QString();
            if (mirror && use != (isByDigest ? u"tag-only" : u"digest-only") &&
                (isByDigest || !entry["mirror-by-digest-only"].value_or(false)))
                endpoints.append(mirror);
        }
    }
    endpoints.append(&entry);
    QList<PullSource> sources;
    for (const toml::table *endpoint : std::as_const(endpoints)) {
        QD_TRY_ASSIGN(reference, parseReference(textIn(*endpoint, "location") + rest));
        sources.append({*reference, (*endpoint)["insecure"].value_or(false)});
    }
    return sources;
}

} // namespace

Result<QList<PullSource>> pullSources(const QByteArrayList &settings, const Reference &reference)
{
    const QString name = reference.fullName();
    Result<QList<PullSource>> sources = QList<PullSource>{{reference}};
    qsizetype longest = 1;
    for (const QByteArray &text : settings) {
        QD_TRY(checkTomlNesting(text));
        const auto parsed = toml::parse(std::string_view(text.constData(), size_t(text.size())));
        if (!parsed || parsed.table().contains("registries"))
            return fail(code::unsupported, "registries.conf is invalid or has the old format");
        const toml::array *const entries = parsed.table()["registry"].as_array();
        for (size_t i = 0; entries && i < entries->size(); ++i) {
            const toml::table *const entry = entries->get_as<toml::table>(i);
            if (!entry)
                return fail(code::unsupported, "an entry of registries.conf is not a table");
            const QString prefix =
                textIn(*entry, entry->contains("prefix") ? "prefix" : "location");
            if (prefix.startsWith(u'*') && reference.registry.contains(prefix.mid(1)))
                return fail(code::unsupported, "a wildcard in registries.conf may apply");
            const QString rest = name.mid(prefix.size());
            if (prefix.size() < longest || !name.startsWith(prefix) ||
                !QStringLiteral(":/@").contains(rest.left(1)))
                continue;
            longest = prefix.size();
            sources = (*entry)["blocked"].value_or(false)
                          ? fail(code::unsupported, "the registry is blocked")
                          : sourcesOfEntry(*entry, rest);
        }
    }
    return sources;
}

QStringList
matchingSecrets(const QList<std::pair<QString, QString>> &secrets, const Reference &reference)
{
    QMap<QString, QStringList> matches;
    QStringList forDockerHub;
    for (const auto &[key, auth] : secrets) {
        if (secretMatches(key, reference))
            matches[secretPattern(key)].append(auth);
        else if (reference.registry == kDockerHub && secretPattern(key) == u"index.docker.io")
            forDockerHub.append(auth);
    }
    QStringList auths = matches.isEmpty() ? forDockerHub : QStringList();
    for (auto it = matches.cend(); it != matches.cbegin();)
        auths += *--it;
    auths.removeDuplicates();
    return auths;
}

QString authInFile(const QJsonObject &file, const Reference &reference)
{
    const QJsonObject auths = file[u"auths"].toObject();
    for (QString key = reference.registry + u'/' + reference.repository; !key.isEmpty();
         key.truncate(key.lastIndexOf(u'/'))) {
        if (auths.contains(key))
            return auths[key][u"auth"].toString();
    }
    for (const QString &key : auths.keys()) {
        const QString host = key.contains(u"://") ? key.section(u'/', 2, 2) : key;
        if (parseRegistry(host) == reference.registry)
            return auths[key][u"auth"].toString();
    }
    return {};
}

QMap<QString, QString> parseChallenge(const QByteArray &header)
{
    constexpr qsizetype maxBytes = 4'096;
    static const QRegularExpression parameter(R"re(\b(\w++)=(?:"([^"]*+)"|([^\s,]*+)))re");
    const QString text = QString::fromLatin1(header.left(maxBytes));
    QMap<QString, QString> parameters{{"", text.section(u' ', 0, 0).toLower()}};
    for (const auto &match : parameter.globalMatch(text))
        parameters.insert(match.captured(1).toLower(), match.captured(2) + match.captured(3));
    return parameters;
}

bool isTransientFailure(const QString &message)
{
    // skopeo has already repeated a request that got 429, except one for a token.
    static const QRegularExpression transient(
        R"((?:status|StatusCode|registry|HTTP):? 50[0234]\b|service unavailable|)"
        R"(token: too many requests|\bEOF\b|connection reset|broken pipe|stream error|GOAWAY|)"
        R"(handshake timeout)",
        QRegularExpression::CaseInsensitiveOption);
    return message.contains(transient);
}

} // namespace qd::images
