// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/sharing.h"

#include "console/client/compose/host.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/os/paths.h"

#include <QDir>

namespace qd::compose {
namespace {

namespace sharing = kube::sharing;

const StoredClaim *ownClaim(const Context &context, const QString &name)
{
    return context.options.host->find(context.project.ns + u'/' + name);
}

/// The claims remember it too, because they outlast the project's definition.
bool isCopy(const Context &context)
{
    return context.options.isCopy ||
           std::ranges::any_of(context.options.host->claims, [&](const StoredClaim &claim) {
               return claim.isOfCopy && claim.ns == context.project.ns &&
                      claim.project == context.project.name;
           });
}

/// The claims among which the project looks for a holder.
QList<const StoredClaim *> sharedClaims(const Context &context)
{
    QList<const StoredClaim *> claims;
    if (isCopy(context))
        return claims;
    for (const StoredClaim &claim : context.options.host->claims) {
        if (!claim.isOfCopy)
            claims += &claim;
    }
    return claims;
}

void addLink(Workload &w, const QString &name, const QString &holder)
{
    Q_ASSERT(!ownClaim(w.context, name) || !ownClaim(w.context, name)->holder.isEmpty());
    if (!w.survey.holders.try_emplace(name, holder).second)
        return;
    QJsonObject link;
    append(link, "spec.accessModes", "ReadWriteOnce");
    kube::setAt(link, "spec.resources.requests.storage", "1Mi");
    kube::setAt(link, "spec.storageClassName", sharing::kLinkClass);
    kube::setEntry(link, "metadata.annotations", sharing::kFrom, holder);
    kube::setEntry(link, "metadata.labels", sharing::kInto, w.context.project.ns);
    w.addObject("PersistentVolumeClaim", name, link);
}

void warnOfCopy(Context &context, const Value &at, const QString &what, const StoredClaim &other)
{
    context.warn(at, what + " is not shared: " + other.id() + " has a separate copy");
}

/// Docker calls a volume PROJECT_KEY, unless it has a name.
const StoredClaim *holderOfVolume(const Context &context, const QString &name)
{
    const QString normalized = objectName(name);
    for (const StoredClaim *claim : sharedClaims(context)) {
        const bool matches = claim->volumeName.isEmpty()
                                 ? name.contains(u'_') && !claim->project.isEmpty() &&
                                       objectName(claim->project + u'_' + claim->name) == normalized
                                 : claim->volumeName == name;
        if (matches && claim->holder.isEmpty() && claim != ownClaim(context, normalized))
            return claim;
    }
    return nullptr;
}

struct HeldDirectory {
    const StoredClaim *claim;
    QString path;   ///< in the claim
    QString source; ///< on the user's computer
};

bool overlaps(const QString &first, const QString &second)
{
    return isPathWithin(first, second) || isPathWithin(second, first);
}

/// Other projects' directories in or around `source`. The innermost come first, because the holder
/// of an outer one has borrowed them too.
QList<HeldDirectory> directoriesNear(const Context &context, const QString &source)
{
    QList<HeldDirectory> found;
    for (const StoredClaim *claim : sharedClaims(context)) {
        if (claim->ns == context.project.ns || claim->name != kProjectClaim || !claim->directories)
            continue;
        for (const auto &[path, local] : claim->directories->asKeyValueRange()) {
            if (!local.isEmpty() && overlaps(local, source))
                found += HeldDirectory{claim, path, local};
        }
    }
    std::ranges::stable_sort(
        found, std::greater(), [](const HeldDirectory &each) { return each.source.size(); });
    return found;
}

/// Whether the project in `ns`, or without it any, has borrowed this path or a part of it from this
/// project.
bool lends(const Context &context, const QString &ns, const QString &path)
{
    return std::ranges::any_of(context.options.host->claims, [&](const StoredClaim &link) {
        return (ns.isEmpty() || link.ns == ns) &&
               link.holder == context.project.ns + u'/' + kProjectClaim && link.directories &&
               std::ranges::any_of(*link.directories, std::bind_front(overlaps, path));
    });
}

bool isOutsideProject(const QString &path)
{
    return isPathWithin(path, QStringLiteral("project/_parent"));
}

QString directoryLinkTo(const QString &holder)
{
    return objectName("directories-of-" + holder.section(u'/', 0, 0));
}

void recallLoans(const Context &context, Survey &survey)
{
    for (const StoredClaim &link : context.options.host->claims) {
        if (link.ns != context.project.ns || link.project != context.project.name ||
            link.name != directoryLinkTo(link.holder) || !link.directories)
            continue;
        for (const auto &[path, held] : link.directories->asKeyValueRange())
            survey.loans.try_emplace(path, Survey::Loan{link.holder, held});
    }
}

/// What is inside the project's directory is never borrowed, so that `up` always uploads it. Two
/// projects from one directory, such as for staging and production, each have their own.
void findLoans(Workload &w, const Value &source, const QString &shown)
{
    Context &context = w.context;
    for (const HeldDirectory &held : directoriesNear(context, source.text())) {
        // At most one of the two remainders is not empty.
        const QString path = projectPath(context, source) + held.source.mid(source.text().size());
        const QString heldPath = held.path + source.text().mid(held.source.size());
        const auto covers = [&path](const auto &loan) { return isPathWithin(path, loan.first); };
        if (std::ranges::any_of(w.survey.loans, covers) || lends(context, held.claim->ns, path))
            continue;
        if (isOutsideProject(path) && !context.isPortable && !mayHold(context, path) &&
            !isPathWithin(held.source, context.directory))
            w.survey.loans[path] = {held.claim->id(), heldPath};
        else if (isOutsideProject(path) || isOutsideProject(heldPath))
            warnOfCopy(context, source, shown, *held.claim);
    }
}

/// Paths stay recorded after their mounts are gone, as their files stay in the claim.
Variables heldDirectories(const Context &context, const Survey &survey)
{
    const StoredClaim *own = ownClaim(context, kProjectClaim);
    Variables paths = own ? own->directories.value_or(Variables()) : Variables();
    const bool offersSources = context.options.host->hasLocalPaths && !isCopy(context);
    for (const auto &[path, source] : survey.directories.asKeyValueRange())
        paths[path] = offersSources ? source : paths.value(path);
    return paths;
}

} // namespace

bool mayHold(const Context &context, const QString &path)
{
    const StoredClaim *own = ownClaim(context, kProjectClaim);
    return own && (!own->directories ||
                   std::ranges::any_of(own->directories->keys(), std::bind_front(overlaps, path)));
}

bool borrowVolume(Workload &w, const Value &source, const QString &claim)
{
    Context &context = w.context;
    if (!context.options.host || !source)
        return false;
    const Value &defined = w.model["volumes"][source.text()];
    const bool isExternal = context.flag(defined["external"]);
    const QString name = defined["name"].otherwise(source).text();
    const StoredClaim *own = ownClaim(context, claim);
    const bool isNamed = isExternal || defined["name"];
    if (own && !own->holder.isEmpty()) {
        if (!isNamed)
            context.reject(
                source, "The claim " + claim + " is a link to " + own->holder +
                            "; delete it to get a volume of your own");
        addLink(w, claim, own->holder);
        return true;
    }
    const StoredClaim *holder = isNamed ? holderOfVolume(context, name) : nullptr;
    if (holder && !own && (isExternal || !context.isPortable)) {
        if (!isExternal)
            context.warn(
                defined, "The volume " + name + " exists, and is shared with " + holder->ns);
        addLink(w, claim, holder->id());
        return true;
    }
    if (holder)
        warnOfCopy(context, defined, "The volume " + name, *holder);
    else if (isExternal && !own && isCopy(context))
        context.reject(
            defined, "A copy does not share the external volume " + name +
                         ". Remove \"external\", or import it with --share");
    else if (isExternal && !own)
        context.refuse(
            defined, "The external volume " + name +
                         " does not exist. Deploy the project that has it, or remove \"external\"");
    return false;
}

std::map<QString, BorrowedDirectory> borrowDirectories(Workload &w, const Value &source)
{
    Context &context = w.context;
    if (!context.options.host || context.files.info(source.text()).isFile)
        return {};
    const QString shown = os::relativePath(context.directory, source.text());
    recallLoans(context, w.survey);
    if (context.options.host->hasLocalPaths)
        findLoans(w, source, shown);
    const QString own = projectPath(context, source);
    std::map<QString, BorrowedDirectory> parts;
    for (const auto &[path, loan] : w.survey.loans) { // an inner one comes later, and prevails
        const QString below = path.mid(own.size());
        // In the claim, a directory's parent is below it.
        if (!overlaps(path, own) || (below + own.mid(path.size())).startsWith(u"/_parent"))
            continue;
        const QString link = directoryLinkTo(loan.holder);
        if (const StoredClaim *taken = ownClaim(context, link); taken && taken->holder.isEmpty()) {
            context.reject(source, "Cannot share " + shown + ": a volume has the name " + link);
            break;
        }
        addLink(w, link, loan.holder);
        parts[below] = {link, loan.path + own.mid(path.size())};
        context.warn(
            source, shown + below + " is shared with " + loan.holder.section(u'/', 0, 0) +
                        "; local changes arrive when that project is deployed");
    }
    return parts;
}

bool isLent(const Context &context, const QString &path)
{
    const StoredClaim *own = context.options.host ? ownClaim(context, kProjectClaim) : nullptr;
    return own && own->directories && own->directories->contains(path) && lends(context, {}, path);
}

void warnOfUnshared(Workload &w, const Value &source, bool isWritten)
{
    Context &context = w.context;
    const auto &host = context.options.host;
    if (!host || !host->hasLocalPaths || isCopy(context) ||
        context.files.info(source.text()).isFile)
        return;
    const QString shown = os::relativePath(context.directory, source.text());
    const bool isInPlace = !w.survey.inPlaceNode.isEmpty();
    const bool isOutside = isOutsideProject(projectPath(context, source));
    for (const UnsharedDirectory &other : host->unshared) {
        const bool differs = other.isInPlace ? !isInPlace : isWritten;
        if (!differs || !overlaps(other.source, source.text()))
            continue;
        const bool canBorrow = other.isOutsideProject && !isInPlace && !context.isPortable;
        QString reason = other.isInPlace ? " mounts it in place" : " has a read-only copy";
        if (!other.isInPlace && canBorrow)
            reason += ". To share it, run qdctl compose up in that project now";
        context.warn(source, shown + " is not shared: " + other.ns + reason);
    }
    for (const HeldDirectory &held : directoriesNear(context, source.text())) {
        if (isInPlace)
            warnOfCopy(context, source, shown, *held.claim);
    }
    for (const StoredClaim &claim : host->claims) {
        if (isOutside && claim.ns != context.project.ns && claim.name == kProjectClaim &&
            !claim.directories && !ownClaim(context, kProjectClaim))
            context.warn(
                source, "An earlier release has deployed " + claim.ns +
                            ". If that project mounts " + shown + " too, it has a separate copy");
    }
}

// The claim records the choice, so that no later command starts the services on other files.
QString inPlaceNodeOf(Context &context)
{
    if (!context.options.host)
        return {};
    const Host &host = *context.options.host;
    const StoredClaim *own = ownClaim(context, kProjectClaim);
    if (host.inPlaceNode.isEmpty()) {
        if (!own || own->inPlaceNode.isEmpty())
            return {};
        if (own->origin != context.directory)
            context.reject(
                {}, "The project runs in place, in " + own->origin + " on " + own->inPlaceNode +
                        ". Deploy it from there, or pass --in-place if the directory has moved");
        return own->inPlaceNode;
    }
    if (own && own->inPlaceNode.isEmpty())
        context.reject(
            {}, "The cluster has its own copy of the directories, which may be newer. Fetch them "
                "with compose cp, then run compose down and kubectl delete pvc -n " +
                    own->ns + u' ' + own->name);
    for (const StoredClaim &claim : host.claims) {
        if (claim.ns == context.project.ns && claim.project == context.project.name &&
            !claim.node.isEmpty() && claim.node != host.inPlaceNode)
            context.reject(
                {}, "The project has data on " + claim.node + ". Run: qdctl volume move " +
                        claim.id() + " --to " + host.inPlaceNode);
    }
    return host.inPlaceNode;
}

QString localPathOf(const QString &directory, QString path)
{
    return os::joinPath(directory, u'.' + path.replace("/_parent", "/..").mid(qstrlen("project")));
}

void placeWithHolders(Workload &w)
{
    QString holder;
    QStringList claims{w.context.project.ns + u'/' + w.name + ".volumes-0"};
    for (const auto &volume : w.volumes) {
        const auto link = w.survey.holders.find(volume.first);
        if (link == w.survey.holders.end()) {
            claims += w.context.project.ns + u'/' + volume.first;
        } else {
            holder = link->second;
            claims += holder;
        }
    }
    if (holder.isEmpty())
        return;
    // An upload or another service may create this claim's volume before this service starts.
    if (w.volumes.contains(kProjectClaim))
        w.survey.beside = holder;
    const Host &host = *w.context.options.host;
    const QString node = host.find(holder) ? host.find(holder)->node : QString();
    for (const QString &id : std::as_const(claims)) {
        const StoredClaim *claim = host.find(id);
        if (claim && !node.isEmpty() && !claim->node.isEmpty() && claim->node != node)
            w.context.reject(
                w.service["volumes"],
                QStringLiteral("%1 needs %2 and %3 on one node. Run: qdctl volume move %3 --to %4")
                    .arg(w.key, holder, id, node));
    }
}

void annotateClaims(Context &context, const Survey &survey, const Value &model)
{
    if (!context.options.host)
        return;
    QMap<QString, Variables> directories{{kProjectClaim, heldDirectories(context, survey)}};
    for (const auto &[path, loan] : survey.loans)
        directories[directoryLinkTo(loan.holder)][path] = loan.path;
    Variables names;
    for (const auto &volume : model["volumes"].fields) {
        if (const auto name = volume.second.fields.find("name"); name != volume.second.fields.end())
            names[objectName(name->second.scalar)] = name->second.scalar;
    }
    for (QJsonObject &object : context.project.objects) {
        if (kube::stringAt(object, "kind") != u"PersistentVolumeClaim")
            continue;
        const QString claim = kube::stringAt(object, "metadata.name");
        const auto set = [&object](const char *key, const QString &value) {
            kube::setEntry(object, "metadata.annotations", key, value);
        };
        if (directories.contains(claim))
            set(sharing::kDirectories, jsonText(kube::toJsonObject(directories[claim])));
        if (claim == kProjectClaim && !survey.inPlaceNode.isEmpty())
            set(kube::composepod::kInPlace, survey.inPlaceNode);
        if (isCopy(context))
            set(kOfCopy, "true");
        else if (names.contains(claim))
            set(sharing::kVolumeName, names[claim]);
        if (claim == kProjectClaim && !survey.beside.isEmpty())
            set(sharing::kBeside, survey.beside);
    }
}

} // namespace qd::compose
