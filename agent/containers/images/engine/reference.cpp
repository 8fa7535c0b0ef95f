// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/engine/reference.h"

#include "agent/containers/images/engine/limits.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

#include <QRegularExpression>

namespace qd::images {
namespace {

constexpr qsizetype kMaxRepositoryLength = 255;
constexpr QLatin1String kOfficialPrefix("library/");

bool looksLikeRegistry(const QString &component)
{
    return component.contains(u'.') || component.contains(u':') || component == u"localhost" ||
           component != component.toLower();
}

QString versionSuffix(const Reference &reference)
{
    return reference.digest.isEmpty() ? u':' + reference.tag : u'@' + reference.digest;
}

/// Moves the digest and the tag from the end of `rest` into `reference`.
Result<void> takeVersion(QString &rest, Reference &reference)
{
    if (const qsizetype at = rest.indexOf(u'@'); at >= 0) {
        reference.digest = rest.mid(at + 1);
        rest.truncate(at);
        if (!isDigest(reference.digest))
            return fail(code::badInput, "the digest must be sha256: and 64 lowercase hex digits");
    }
    QString tag = QStringLiteral("latest");
    if (const qsizetype colon = rest.lastIndexOf(u':'); colon > rest.lastIndexOf(u'/')) {
        tag = rest.mid(colon + 1);
        rest.truncate(colon);
    }
    if (!matchesWhole(tag, "[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}"))
        return invalid(
            "the tag must be 1 to 128 letters, digits, \"_\", \".\" or \"-\", and cannot begin "
            "with \".\" or \"-\"");
    if (reference.digest.isEmpty())
        reference.tag = tag;
    return {};
}

Result<Reference> splitReference(QString rest)
{
    if (rest.size() > kMaxReferenceLength)
        return fail(code::badInput, "it is longer than 512 characters");
    if (isDigest(rest) || isDigest("sha256:" + rest))
        return fail(code::badInput, "this is an image ID; use the image's name");
    if (rest.contains(u"://"))
        return fail(code::badInput, "expected a name such as quay.io/coreos/etcd, not a URL");
    Reference reference{kDockerHub, {}, {}, {}};
    QD_TRY(takeVersion(rest, reference));
    if (const qsizetype slash = rest.indexOf(u'/');
        slash >= 0 && looksLikeRegistry(rest.left(slash))) {
        const auto registry = parseRegistry(rest.left(slash));
        if (!registry)
            return fail(code::badInput, "the registry must be HOST or HOST:PORT");
        reference.registry = *registry;
        rest.remove(0, slash + 1);
    }
    if (!matchesWhole(rest, "[a-z0-9]++(?:(?:[./]|__?|-++)[a-z0-9]++)*+"))
        return invalid(
            "the repository must be lowercase letters and digits, separated by \"/\", \".\", \"_\" "
            "or \"-\"");
    const bool isOfficial = reference.registry == kDockerHub && !rest.contains(u'/');
    reference.repository = isOfficial ? kOfficialPrefix + rest : rest;
    if (reference.registry.size() + 1 + reference.repository.size() > kMaxRepositoryLength)
        return fail(code::badInput, "the repository name is longer than 255 characters");
    return reference;
}

} // namespace

QString Reference::fullName() const
{
    return registry + u'/' + repository + versionSuffix(*this);
}

QString Reference::shortName() const
{
    if (registry != kDockerHub)
        return fullName();
    const bool isOfficial = repository.startsWith(kOfficialPrefix) && repository.count(u'/') == 1;
    const QString name =
        (isOfficial ? repository.mid(kOfficialPrefix.size()) : repository) + versionSuffix(*this);
    // "docker.io/a.b/c" must not turn into an image of the registry a.b.
    const bool isAmbiguous = !isOfficial && looksLikeRegistry(repository.section(u'/', 0, 0));
    return isAmbiguous || isDigest(name) ? fullName() : name;
}

Result<Reference> parseReference(const QString &text)
{
    return splitReference(text).map_error([&text](const Error &error) {
        return error.during(QStringLiteral("Invalid image name %1").arg(quoted(text)));
    });
}

Result<QString> normalizeName(const QString &text)
{
    return parseReference(text).map(&Reference::shortName);
}

Result<QString> parseRegistry(const QString &text)
{
    static const QRegularExpression pattern(QRegularExpression::anchoredPattern(
        R"((?:[A-Za-z0-9]++(?:(?:\.|-++)[A-Za-z0-9]++)*+|\[[0-9A-Fa-f:]++\])(?::([0-9]{1,5}))?)"));
    constexpr int maxPort = 65'535;
    const auto match = pattern.match(text.left(kMaxRepositoryLength));
    if (text.size() > kMaxRepositoryLength || !match.hasMatch() ||
        match.captured(1).toInt() > maxPort)
        return invalid(
            QStringLiteral("Invalid registry %1; expected HOST or HOST:PORT, such as quay.io")
                .arg(quoted(text)));
    return text == u"index.docker.io" ? kDockerHub : text;
}

bool isDigest(const QString &text)
{
    return matchesWhole(text, "sha256:[0-9a-f]{64}");
}

QString digestHex(const QString &digest)
{
    return digest.section(u':', 1);
}

} // namespace qd::images
