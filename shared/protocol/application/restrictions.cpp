// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/restrictions.h"

#include "shared/formats/routes/options.h"
#include "shared/protocol/application/domains.h"

namespace qd::definition {
namespace {

/// None if the definition does not serve the host.
std::optional<Domain> domainAt(const QList<Domain> &domains, const QString &host)
{
    const auto found = std::ranges::find(domains, host, &Domain::host);
    return found == domains.end() ? std::nullopt : std::optional(*found);
}

/// These are three forms of one restriction, and do not all combine.
bool isLoginOption(const QString &name)
{
    return routes::isConfidential(name) || name == u"auth-secret";
}

bool hasLoginOption(const StringMap &options)
{
    for (const auto &[name, value] : options.asKeyValueRange()) {
        if (isLoginOption(name) && !value.isEmpty())
            return true;
    }
    return false;
}

/// `newer` prevails. If it has a login, that ends the other forms of one.
StringMap overlaid(StringMap older, const StringMap &newer)
{
    for (auto each = older.begin(); each != older.end(); ++each) {
        if (isLoginOption(each.key()) && hasLoginOption(newer))
            each->clear();
    }
    older.insert(newer);
    return older;
}

/// The names of the options that the domain gains or changes, and of those that it loses.
std::pair<QStringList, QStringList>
impose(Definition &definition, const Domain &domain, const StringMap &options)
{
    QStringList set;
    QStringList ended;
    for (const auto &[name, value] : options.asKeyValueRange()) {
        if (domain.options.value(name) != value)
            (value.isEmpty() ? ended : set) += name;
    }
    if (!set.isEmpty() || !ended.isEmpty())
        setDomain(definition, {domain.host, {}, options});
    return {set, ended};
}

/// Without the options that are in effect, which the domains have.
void store(Definition &definition, const QMap<QString, Restrictions> &all)
{
    const QList<Domain> domains = domainsOf(definition);
    definition.restrictions.clear();
    for (Restrictions each : all) {
        if (const auto domain = domainAt(domains, each.host)) {
            each.isRemoved = false;
            each.options.removeIf(
                [&](StringMap::iterator option) { return domain->options.contains(option.key()); });
            for (QString &value : each.options) // what a served domain lacks has ended
                value.clear();
        }
        if (!each.options.isEmpty())
            definition.restrictions += each;
    }
}

} // namespace

QMap<QString, Restrictions> restrictionsOf(const Definition &definition)
{
    QMap<QString, Restrictions> all;
    for (const Restrictions &each : definition.restrictions)
        all.insert(each.host, each);
    for (const Domain &domain : domainsOf(definition)) {
        for (const auto &[name, value] : domain.options.asKeyValueRange()) {
            if (routes::isRestriction(name)) {
                all[domain.host].host = domain.host;
                all[domain.host].options.insert(name, value);
            }
        }
    }
    return all;
}

void rememberRestrictions(Definition &definition, const Definition &before)
{
    QMap<QString, Restrictions> all = restrictionsOf(before);
    for (Restrictions &each : all) {
        // Only a command removes a domain that no source has declared.
        each.isRemoved |= definition.source.kind == before.source.kind &&
                          domainAt(before.settings.domains, each.host) &&
                          !domainAt(before.source.domains, each.host);
    }
    store(definition, all);
}

QStringList keepRestrictions(Definition &definition, const Definition &before)
{
    QStringList warnings;
    const QList<Domain> earlier = domainsOf(before);
    const QMap<QString, Restrictions> remembered = restrictionsOf(before);
    const QMap<QString, Restrictions> given = restrictionsOf(definition);
    for (const Domain &domain : domainsOf(definition)) {
        const Restrictions last = remembered.value(domain.host);
        // Whoever edits a served domain, or adds one that was removed by its name, says what it
        // has.
        const bool isEdited =
            domainAt(earlier, domain.host) && definition.source.kind == before.source.kind;
        if (isEdited || (last.isRemoved && domainAt(definition.settings.domains, domain.host)))
            continue;

        StringMap own = given.value(domain.host).options;
        own.removeIf([&](StringMap::iterator option) {
            return !option->isEmpty() && !domain.options.contains(option.key());
        });
        const QStringList kept = impose(definition, domain, overlaid(last.options, own)).first;
        if (!kept.isEmpty())
            warnings += domain.host + " keeps its earlier " + kept.join(", ") +
                        ". To end that, run qdctl app domain add " + definition.key() + u' ' +
                        domain.host + " --option " + kept.first() + u'=';
    }
    rememberRestrictions(definition, before);
    return warnings;
}

QStringList
mergeRestrictions(Definition &definition, const Definition &earlier, const Definition &today)
{
    QMap<QString, Restrictions> all = restrictionsOf(earlier);
    for (Restrictions each : restrictionsOf(today)) {
        each.options = overlaid(all.value(each.host).options, each.options);
        all.insert(each.host, each);
    }

    QStringList changes;
    for (const Domain &domain : domainsOf(definition)) {
        const auto [set, ended] = impose(definition, domain, all.value(domain.host).options);
        if (!set.isEmpty())
            changes += domain.host + " stays restricted by its " + set.join(", ");
        else if (!ended.isEmpty())
            changes += domain.host + " stays without its " + ended.join(", ");
    }
    store(definition, all);
    return changes;
}

} // namespace qd::definition
