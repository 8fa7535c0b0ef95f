// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/lookup.h"

#include "shared/base/invalid.h"

namespace qd::containers {
namespace {

constexpr qsizetype kShortIdLength = 12;
constexpr qsizetype kMaxListedMatches = 10;

enum class Match { None, Prefix, Name, Id };

Match matchOf(const Container &container, const QString &word)
{
    if (container.id == word)
        return Match::Id;
    if (container.name == word)
        return Match::Name;
    return word.size() >= kMinIdPrefix && container.id.startsWith(word) ? Match::Prefix
                                                                        : Match::None;
}

} // namespace

Result<Container> findContainer(const QList<Container> &containers, const QString &word)
{
    Match best = Match::Prefix;
    QList<Container> matches;
    for (const Container &container : containers) {
        const Match match = matchOf(container, word);
        if (match > best)
            matches.clear();
        if (match >= best)
            matches.append(container);
        best = std::max(best, match);
    }
    if (matches.isEmpty())
        return fail(code::notFound, QStringLiteral("Unknown container \"%1\"").arg(word));
    if (matches.size() == 1)
        return matches.first();
    QStringList places;
    for (const Container &match : matches.mid(0, kMaxListedMatches))
        places.append(match.id.left(kShortIdLength) + QLatin1String(" on ") + match.nodeName);
    return invalid(
        QStringLiteral("\"%1\" matches %2 containers: %3. Specify the node or use the ID.")
            .arg(word, QString::number(matches.size()), places.join(QLatin1String(", "))));
}

Result<Container> findInCluster(
    const QList<Container> &containers, const QList<control::NodeFailure> &failures,
    const QString &word, bool mustBeUnique)
{
    QStringList unreachable;
    for (const control::NodeFailure &failure : failures) {
        if (failure.error.code != code::unsupported)
            unreachable.append(failure.nodeName);
    }
    const auto found = findContainer(containers, word);
    if (unreachable.isEmpty())
        return found;
    const QString nodes = unreachable.join(QLatin1String(", "));
    if (!found && found.error().code == code::notFound)
        return fail(
            code::nodeUnreachable,
            QStringLiteral("No reachable node has the container \"%1\". It may be on a node that "
                           "cannot be reached: %2.")
                .arg(word, nodes));
    if (found && mustBeUnique && !found->stale && matchOf(*found, word) == Match::Name)
        return fail(
            code::nodeUnreachable,
            QStringLiteral("%1 has a container \"%2\", but a node that cannot be reached (%3) may "
                           "have one too. Specify the node or use the ID %4.")
                .arg(found->nodeName, word, nodes, found->id.left(kShortIdLength)));
    return found;
}

} // namespace qd::containers
