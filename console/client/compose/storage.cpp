// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/docker_socket.h"
#include "console/client/compose/host.h"
#include "console/client/compose/sharing.h"
#include "console/client/compose/volumes_from.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/os/paths.h"

#include <QCryptographicHash>
#include <QDir>

namespace qd::compose {
namespace {

const QString kUploads = QStringLiteral("0-uploads");
constexpr size_t kMaxMounts = 1000;
/// Of all bind mounts of a project, if the others can be uploaded. Its revision must fit in 1 MiB.
constexpr qint64 kMaxSecretBytes = 768 << 10;

bool isGitFile(const QString &name)
{
    return matchesWhole(name, R"(\.(git|gitkeep|gitignore|keep))");
}

QString volume(Workload &w, const QString &type, const QJsonObject &source)
{
    QString name = source.value("claimName").toString(QString::number(w.volumes.size()));
    w.volumes[name] = {{"name", name}, {type, source}};
    return name;
}

/// Pods fail over only with all of their claims, so the project's follows its volumes.
bool replicatesDirectories(Workload &w)
{
    return !w.survey.hasNodeData &&
           std::ranges::any_of(w.model["volumes"].fields, [&w](const auto &each) {
               return w.context.flag(each.second["x-quarterdeck-replicated"]);
           });
}

QString claim(Workload &w, const QString &name, bool isExternal = false, const Value &own = {})
{
    const Value &defined = name == kProjectClaim ? w.model : own;
    QJsonObject object;
    append(object, "spec.accessModes", "ReadWriteOnce");
    kube::setAt(object, "spec.resources.requests.storage", "1Gi");
    if (const Value &size = defined["x-quarterdeck-size"])
        kube::setAt(
            object, "spec.resources.requests.storage",
            QString::number(std::max<qint64>(w.context.bytes(size) >> 20, 1)) + "Mi");
    // An annotation, because the class of an existing claim cannot change.
    if (const Value &wish = defined["x-quarterdeck-replicated"])
        kube::setEntry(
            object, "metadata.annotations", "quarterdeck/replicated",
            w.context.flag(wish) ? "true" : "false");
    else if (name == kProjectClaim && replicatesDirectories(w))
        kube::setEntry(object, "metadata.annotations", "quarterdeck/replicated", "true");
    if (w.context.flag(defined["x-quarterdeck-replicated"]))
        w.survey.replicatedClaims.try_emplace(name, &defined);
    if (!isExternal && !w.survey.taken.contains("PersistentVolumeClaim/" + name))
        w.addObject("PersistentVolumeClaim", name, object);
    return volume(w, "persistentVolumeClaim", {{"claimName", name}});
}

void mount(
    Workload &w, const Value &target, const QString &name, bool isReadOnly,
    const QString &subPath = {})
{
    const QString path = w.context.resolve("", target.text());
    if (path == u"/" || w.mounts.size() >= kMaxMounts)
        w.context.reject(target.otherwise(w.service), "Invalid mount target, or too many mounts");
    w.mounts[path] = {{"name", name}, {"mountPath", path}};
    if (isReadOnly)
        w.mounts[path]["readOnly"] = true;
    if (!subPath.isEmpty())
        w.mounts[path]["subPath"] = subPath;
}

void upload(
    Workload &w, const Value &at, const QString &path, const QByteArray &content, qint64 mode)
{
    w.uploadedBytes += content.size();
    if (w.uploadedBytes > kMaxFileBytes)
        return w.context.reject(
            at, QStringLiteral("A service can upload only 1 MiB; use a path on the node") +
                    (w.context.isPortable ? ", or set x-quarterdeck-portable: false" : ""));
    w.context.spend(at, content.size());
    const QString key = QString::number(w.uploadItems.size());
    w.uploads[key] = QString::fromLatin1(content.toBase64());
    w.uploadItems += QJsonObject{{"key", key}, {"path", path}, {"mode", mode}};
}

/// Whether the file's mode and owner are the user's choice, and not those of a checkout.
bool hasKnownAccess(const Context &context, const FileInfo &info)
{
    const auto &host = context.options.host;
    return info.mode >= 0 && (!host || host->hasLocalPaths);
}

/// Records how a file or directory differs from what a Secret's volume would have.
void keepAccess(Workload &w, const QString &path, const FileInfo &info, bool isEmptyDirectory)
{
    const bool isKept = !w.context.isPortable && hasKnownAccess(w.context, info);
    const QJsonArray usual{info.isDirectory || info.isExecutable ? 0755 : 0644, 0, 0};
    const QJsonArray access = isKept ? QJsonArray{info.mode, info.user, info.group} : usual;
    if (access != usual || isEmptyDirectory)
        w.fileAccess[info.isDirectory ? QString(path + u'/') : path] = access;
}

/// Returns what follows `source` in the path of each file.
QStringList
uploadTree(Workload &w, const Value &source, const QString &root, const QString &suffix = {})
{
    const QString path = source.text() + suffix;
    if (suffix.count(u'/') > kMaxNesting)
        w.context.reject(source, path + " is nested too deeply");
    const FileInfo info =
        w.context.spend(source, kFileCost) ? w.context.files.info(path) : FileInfo();
    if (info.isFile) {
        upload(
            w, source, root + suffix, w.context.read(source, path),
            info.isExecutable ? 0755 : 0644);
        keepAccess(w, root + suffix, info, false);
        return {suffix};
    }
    const auto names = info.isDirectory ? w.context.files.list(path) : QStringList();
    if (!names)
        w.context.reject(source, names.error().text());
    QStringList found;
    for (const QString &name : names.value_or(QStringList())) {
        if (!isGitFile(name))
            found += uploadTree(w, source, root, suffix + u'/' + name);
    }
    if (info.isDirectory)
        keepAccess(w, root + suffix, info, found.isEmpty());
    return found;
}

/// Reads a local tree for as long as it is small enough for a Secret.
struct SmallTree {
    Context &context;
    const Value &at;
    qint64 bytes = 0;
    size_t entries = 0;
    size_t files = 0;
    QCryptographicHash hash{QCryptographicHash::Sha256};

    bool read(const QString &suffix = {})
    {
        const QString path = at.text() + suffix;
        const FileInfo info = context.files.info(path);
        bytes += info.isFile ? info.size : 0;
        if (++entries > kMaxMounts || bytes > kMaxSecretBytes || suffix.count(u'/') > kMaxNesting ||
            !context.spend(at, kValueCost + (info.isFile ? info.size / 16 : 0)))
            return false;
        if (info.isFile) {
            const auto content = context.files.read(path, kMaxSecretBytes);
            ++files;
            if (const qsizetype end = content ? content->indexOf('\n') : 0;
                end > 0 && content->at(end - 1) == '\r' && info.isExecutable &&
                os::isWindowsPath(path))
                context.warn(
                    at, os::relativePath(context.directory, path) +
                            " has CRLF line ends, so Linux cannot run it; save it with LF");
            hash.addData(suffix.toUtf8() + (info.isExecutable ? '*' : ' '));
            hash.addData(content.value_or(QByteArray()));
            return content.has_value();
        }
        const auto names = info.isDirectory ? context.files.list(path) : QStringList();
        return names && std::ranges::all_of(*names, [&](const QString &name) {
                   return isGitFile(name) || read(suffix + u'/' + name);
               });
    }
};

void mountProjectPath(Workload &w, const Value &entry, bool isReadOnly, const QString &shown)
{
    w.context.project.mountsDirectories = true;
    if (replicatesDirectories(w) && !w.model["x-quarterdeck-size"])
        w.context.warn(
            entry, shown + " is replicated too, in 1 GiB for all of the project's directories; "
                           "set x-quarterdeck-size at the top level");
    const QString path = projectPath(w.context, entry["source"]);
    if (!w.context.files.info(entry["source"].text()).isFile)
        w.survey.directories[path] = entry["source"].text();
    mount(w, entry["target"], claim(w, kProjectClaim), isReadOnly, path);
}

/// Returns whether the source has files that the caller uploads, in place of a Secret.
bool addTransfer(Workload &w, const Value &source, bool isWritten)
{
    SmallTree tree{w.context, source};
    const bool isSmall = tree.read();
    const bool isEmpty = isSmall && tree.files == 0;
    // A Secret would be a private copy, which other projects neither see nor write.
    const bool needsClaim = isWritten || isLent(w.context, projectPath(w.context, source));
    if (isSmall && !isEmpty && !needsClaim &&
        w.survey.secretBytes + tree.bytes <= kMaxSecretBytes) {
        w.survey.secretBytes += tree.bytes;
        return false;
    }
    w.context.project.uploads +=
        Upload{w.name, source.text(), projectPath(w.context, source), isWritten};
    // New pods read the edited configuration. A mounted file is replaced only for new pods.
    const FileInfo info = w.context.files.info(source.text());
    if (info.isFile || (isSmall && !isEmpty)) {
        const QString key = QStringLiteral("quarterdeck/checksum-uploads");
        const QByteArray version =
            isSmall ? tree.hash.result() : QByteArray::number(info.modifiedMs);
        w.annotations[key] =
            sha256Hex(w.annotations.value(key).toString().toUtf8() + version).left(6);
    } else if (!isSmall) {
        w.context.project.watched += WatchedSource{w.name, source.text()};
    }
    return !isEmpty;
}

/// Docker makes no difference between an anonymous volume and an image's VOLUME, so both are in the
/// service's own claim, and declaring one or not keeps its data. Releases up to 0.5 gave each
/// anonymous volume a separate claim. That one can return from a backup, so the deployed workload
/// decides. After `down`, only the claims are left to decide.
bool isInOwnClaim(Workload &w, const QString &service, const Value &entry)
{
    const auto &host = w.context.options.host;
    if (!host || !entry["type"].accept("volume") || entry["source"])
        return false;
    const QString path = w.context.resolve("", entry["target"].text());
    const QString own = service + ".volumes-0";
    const QString separate = objectName(service + entry["target"].text());
    const DeployedService deployed = host->services.value(service);

    if (w.context.isPortable || w.context.flag(entry["read_only"]) || !entry["volume"].isEmpty()) {
        if (deployed.anonymousPaths.contains(path))
            w.context.refuseToDeploy(
                entry, path + " would lose its data in the claim " + own +
                           ", which allows neither options nor portable objects; remove those, "
                           "or use a named volume");
        return false;
    }
    if (deployed.volumes.value(path) == separate)
        return false;
    if (!host->find(w.context.project.ns + u'/' + separate))
        return true;

    const QString remedy = "mount it as the named volume " + separate + ", or delete it";
    if (host->services.contains(service)) {
        w.context.warn(entry, path + " does not use the claim " + separate + "; " + remedy);
        return true;
    }
    if (host->find(w.context.project.ns + u'/' + own))
        w.context.refuseToDeploy(
            entry, "The data of " + path + " may be in the claim " + own + " or in " + separate +
                       ". For the latter, " + remedy);
    return false;
}

/// Keeps the separate claims of the owner's anonymous volumes that are no longer declared. Docker
/// does so where the image has a VOLUME, which only a node knows.
void keepUndeclaredVolumes(Workload &w, const Lender &owner)
{
    const auto &host = w.context.options.host;
    if (!host)
        return;
    QSet<QString> named;
    for (const auto &[key, defined] : w.model["volumes"].fields)
        named += objectName(defined["name"] ? defined["name"].scalar : key);
    QStringList declared = kube::stringsAt(w.options, kube::composepod::kAnonymousVolumes);
    for (const Value &entry : w.model["services"][owner.key]["volumes"].items)
        declared += w.context.resolve("", entry["target"].scalar);

    const QString service = objectName(owner.key);
    const DeployedService deployed = host->services.value(service);
    for (const auto &[path, name] : deployed.volumes.asKeyValueRange()) {
        if (name != objectName(service + path) || named.contains(name) || declared.contains(path) ||
            w.mounts.contains(path) || !host->find(w.context.project.ns + u'/' + name))
            continue;
        mount(w, w.service.make(path), claim(w, name), owner.isReadOnly);
        if (service != w.name)
            continue;
        w.filledPaths += path;
        w.context.warn(
            w.service, path + " of " + w.key + " keeps the claim " + name +
                           " until compose down; declare that volume to keep it longer");
    }
}

void addAnonymousVolume(Workload &w, const Value &target)
{
    const QString path = w.context.resolve("", target.text());
    w.context.expect(target.otherwise(w.service), path != u"/", "a mount target");
    append(w.options, kube::composepod::kAnonymousVolumes, path);
}

/// `service` is the one that declares the mount.
void addVolume(Workload &w, const Value &entry, bool isReadOnly, const QString &service)
{
    const Value &source = entry["source"];
    const Value &defined = source ? w.definition("volumes", source) : source;
    const QString given = defined["name"].otherwise(source).text();
    if (const QString driven = addDriverVolume(w, source); !driven.isEmpty()) {
        w.context.flag(entry["volume"]["nocopy"]);
        return mount(w, entry["target"], driven, isReadOnly, entry["volume"]["subpath"].text());
    }
    const QString name = objectName(source ? given : service + entry["target"].text());
    const bool isExternal = w.context.flag(defined["external"]);
    claim(w, name, borrowVolume(w, source, name) || isExternal, defined);
    if (w.survey.claimOwners.try_emplace(name, given).first->second != given)
        w.context.reject(entry, "Two volumes would share the claim " + name + "; rename one");
    if (w.survey.volumeMounts.value(source.text()) > 1 && source)
        claim(w, kProjectClaim);
    if (!w.context.flag(entry["volume"]["nocopy"]) && service == w.name)
        w.filledPaths += w.context.resolve("", entry["target"].text());
    mount(w, entry["target"], name, isReadOnly, entry["volume"]["subpath"].text());
}

bool mayCreateSource(Workload &w, const Value &entry)
{
    return w.context.flag(entry["bind"]["create_host_path"], true);
}

/// For the mount of the hostPath volume `name`.
void addPropagation(Workload &w, const Value &entry, const QString &name)
{
    const Value &propagation = entry["bind"]["propagation"];
    QJsonObject &mounted = w.mounts[w.context.resolve("", entry["target"].text())];
    if (propagation.accept("r?(shared|slave)"))
        mounted["mountPropagation"] = "HostToContainer";
    if (!propagation.accept("r?shared"))
        return;
    if (w.context.flag(w.service["privileged"]))
        mounted["mountPropagation"] = "Bidirectional";
    else if (w.context.requiresNodes(propagation, "A shared mount without privileged"))
        append(w.options, kube::composepod::kSharedMounts, name);
}

void addNodePath(Workload &w, const Value &entry, bool isReadOnly)
{
    const QString path = entry["source"].text();
    QJsonObject source{{"path", path}};
    const bool mustExist = !mayCreateSource(w, entry);
    // The first is from resolveBoundVolumes(). Kubernetes has no type for "a file or a directory".
    if (entry["x-must-exist"] || (mustExist && w.context.isPortable))
        source["type"] = "Directory";
    if (path.endsWith(u"/docker.sock")) {
        w.context.warn(
            entry, "This needs Docker on the node, which does not see pods, and makes " + w.key +
                       " root there. For a read-only view of pods, set x-quarterdeck-docker: view");
        source["type"] = "Socket";
    }
    if (!isReadOnly)
        claim(w, kProjectClaim);
    const QString name = volume(w, "hostPath", source);
    mount(w, entry["target"], name, isReadOnly);
    if (mustExist && !w.context.isPortable)
        append(w.options, kube::composepod::kExistingPaths, name);
    addPropagation(w, entry, name);
}

bool isWrittenByProject(Workload &w, const Value &entry)
{
    const QString source = entry["source"].text();
    w.context.spend(entry, kValueCost * w.survey.writablePaths.size());
    return std::ranges::any_of(w.survey.writablePaths, [&source](const QString &path) {
        return isPathWithin(path, source) || isPathWithin(source, path);
    });
}

void addInPlace(Workload &w, const Value &entry, bool isReadOnly)
{
    const Value &source = entry["source"];
    w.context.project.mountsDirectories = true;
    if (!w.context.files.info(source.text()).isFile)
        w.unshared[os::relativePath(w.context.directory, source.text())] = true;
    if (!isWrittenByProject(w, entry))
        w.context.project.watched += WatchedSource{w.name, source.text(), true};
    warnOfUnshared(w, source, !isReadOnly);
    addNodePath(w, entry, isReadOnly);
}

void addLocalPath(Workload &w, const Value &entry, bool isReadOnly)
{
    const Value &source = entry["source"];
    const QString shown = os::relativePath(w.context.directory, source.text());
    if (const Value &mode = entry["bind"]["propagation"]; mode.accept("r?(shared|slave)"))
        w.context.refuseToDeploy(
            mode, "Mounts do not propagate in the cluster's copy of " + shown +
                      "; use an absolute path on the node, or up --in-place");
    const bool mayCreate = mayCreateSource(w, entry);
    const auto borrowed = borrowDirectories(w, source);
    for (const auto &[below, part] : borrowed) {
        const Value target = entry.make(QDir::cleanPath(entry["target"].text() + below));
        if (below.isEmpty() || !w.mounts.contains(target.text()))
            mount(w, target, claim(w, part.link, true), isReadOnly, part.path);
    }
    if (borrowed.contains(QString()))
        return;
    if (const FileInfo info = w.context.files.info(source.text());
        !mayCreate && !info.isFile && !info.isDirectory &&
        !(w.context.options.host && mayHold(w.context, projectPath(w.context, source))))
        w.context.refuseToDeploy(entry, shown + " does not exist, and create_host_path is false");
    const bool isWritten = isWrittenByProject(w, entry);
    warnOfUnshared(w, source, isWritten);
    if (w.context.options.transfers && !w.context.isPortable && addTransfer(w, source, isWritten))
        return mountProjectPath(w, entry, isReadOnly, shown);
    const QString root = QString::number(w.uploadItems.size());
    const QJsonObject earlierAccess = w.fileAccess;
    const QStringList files = uploadTree(w, source, root);
    if (files.isEmpty()) // the next mount gets the same root
        w.fileAccess = earlierAccess;
    if (!isReadOnly && !files.isEmpty())
        w.context.warn(
            entry, "Files uploaded from " + shown + " are read-only; add :ro to confirm");
    if (files.isEmpty() && (!isWritten || matchesWhole(shown, R"(.*\w\.[a-z]{2,4})")))
        w.context.warn(entry, shown + " is missing or empty; mounting an empty directory");
    if (isReadOnly && isWritten && !files.value(0).isEmpty())
        w.context.warn(entry, "This copy of " + shown + " lacks what other mounts write there");
    if (isReadOnly && !files.value(0).isEmpty() && w.context.options.host)
        w.unshared[shown] = false;
    if (!files.isEmpty() && (isReadOnly || files[0].isEmpty()))
        return mount(w, entry["target"], kUploads, true, root);
    mountProjectPath(w, entry, isReadOnly, shown);
    for (const QString &file : files) {
        if (const QString target = QDir::cleanPath(entry["target"].text() + file);
            !w.mounts.contains(target))
            mount(w, entry.make(target), kUploads, true, root + file);
    }
}

void addMemory(Workload &w, const Value &target, qint64 bytes, bool isReadOnly = false)
{
    QJsonObject source{{"medium", "Memory"}};
    if (bytes > 0)
        source["sizeLimit"] = QString::number(bytes);
    mount(w, target, volume(w, "emptyDir", source), isReadOnly);
}

void addShortTmpfs(Workload &w, const Value &entry)
{
    QStringList options = entry.text().section(u':', 1).split(u',', Qt::SkipEmptyParts);
    const bool isReadOnly = options.removeAll(u"ro") > 0;
    const QString name = volume(w, "emptyDir", tmpfsSource(w, entry, options));
    mount(w, entry.make(entry.text().section(u':', 0, 0)), name, isReadOnly);
}

void addLongTmpfs(Workload &w, const Value &entry, bool isReadOnly)
{
    if (const Value &mode = entry["tmpfs"]["mode"]; mode && !w.context.isPortable)
        kube::setEntry(
            w.options, "tmpfs", QString::number(w.volumes.size()),
            QJsonObject{{"mode", w.context.number(mode, 0, 0)}});
    addMemory(w, entry["target"], w.context.bytes(entry["tmpfs"]["size"]), isReadOnly);
}

void addMount(Workload &w, const Value &entry, const Lender &owner)
{
    if (w.context.error)
        return;
    const bool isReadOnly = w.context.flag(entry["read_only"]) || owner.isReadOnly;
    entry["bind"]["create_host_path"].accept("true");
    entry["bind"]["propagation"].accept("r?private");
    if (entry["type"].accept("volume"))
        addVolume(w, entry, isReadOnly, objectName(owner.key));
    else if (entry["type"].accept("tmpfs"))
        addLongTmpfs(w, entry, isReadOnly);
    else if (entry["type"].accept("image"))
        w.context.reject(
            entry, "A mount of the type image is not supported; copy its files into the service's "
                   "image, or into a volume");
    else if (!entry["type"].accept("bind"))
        w.context.reject(entry, "Expected a mount of the type volume, bind or tmpfs");
    else if (mountsDockerView(w.context, w.service, entry))
        addDockerView(w, entry);
    else if (projectPath(w.context, entry["source"]).isEmpty())
        addNodePath(w, entry, isReadOnly);
    else if (!w.survey.inPlaceNode.isEmpty())
        addInPlace(w, entry, isReadOnly);
    else
        addLocalPath(w, entry, isReadOnly);
}

/// Adds the lender's volumes at the paths where the service has none yet.
void addLentMounts(Workload &w, const Lender &lender)
{
    const QStringList anonymous = kube::stringsAt(w.options, kube::composepod::kAnonymousVolumes);
    for (const Value &entry : w.model["services"][lender.key]["volumes"].list()) {
        const QString target = w.context.resolve("", entry["target"].text());
        if (!w.context.spend(entry, kFileCost) || entry["type"].accept("tmpfs") ||
            w.mounts.contains(target) || anonymous.contains(target) ||
            isInOwnClaim(w, objectName(lender.key), entry))
            continue;
        ++w.survey.volumeMounts[entry["source"].text()];
        addMount(w, entry, lender);
    }
}

/// Docker mounts the file itself, so a program sees its mode and owner.
void keepGrantAccess(Workload &w, const Value &entry, const FileInfo &info, const QString &path)
{
    if (!hasKnownAccess(w.context, info))
        return;
    const QString target = entry["target"].text();
    const bool isPrivate = (info.mode & 04) == 0;
    if (isPrivate && w.context.isPortable)
        w.context.warn(entry, target + " belongs to root and is readable by all");
    if (w.context.isPortable)
        return;
    if (isPrivate && w.context.options.openFiles.contains(QString(w.name + u':' + target)))
        return w.context.warn(
            entry, target + " stays readable by all, as it is deployed; set its uid, gid and mode");
    w.fileAccess[path] = QJsonArray{info.mode, info.user, info.group};
}

void addGrant(Workload &w, const QString &section, const Value &entry)
{
    const Value &defined = w.definition(section, entry.make(entry["source"].text()));
    // On another Kubernetes files belong to root, so a mode for another owner would lock it out.
    const qint64 mode =
        entry["uid"] || entry["gid"] ? 0444 : w.context.number(entry["mode"], 0444, 0) & 0777;
    const QString path = QString::number(w.uploadItems.size());
    if (!w.context.isPortable && (entry["uid"] || entry["gid"]))
        w.fileAccess[path] = QJsonArray{
            w.context.number(entry["mode"], 0444, 0) & 0777, w.context.number(entry["uid"], 0),
            w.context.number(entry["gid"], 0)};
    const Value &file = defined["file"];
    if (file && !entry["uid"] && !entry["gid"] && !entry["mode"])
        keepGrantAccess(w, entry, w.context.files.info(file.text()), path);

    const Value &variable = defined["environment"];
    const auto value = w.context.variable(variable);
    const bool hasSource = file || defined["content"] || value;
    if (!hasSource && w.context.flag(defined["external"]))
        w.context.reject(defined, "External " + section + " are not supported; use a \"file\"");
    else if (!hasSource)
        w.context.reject(
            defined, variable ? "The variable " + variable.text() + " is not set"
                              : QString("Expected a file, content, or a variable that is set"));
    const QString text = value.value_or(defined["content"].text());
    upload(w, entry, path, file ? w.context.read(file, file.text()) : text.toUtf8(), mode);
    mount(w, entry["target"], kUploads, true, path);
}

} // namespace

QString projectPath(const Context &context, const Value &source)
{
    if (!source.isRelative &&
        (context.directory == u"/" || !isPathWithin(source.text(), context.directory)))
        return {};
    const QString path = "project/" + os::relativePath(context.directory, source.text());
    return QDir::cleanPath(QString(path + u'/').replace("../", "_parent/"));
}

QString addProjectClaim(Workload &w)
{
    return claim(w, kProjectClaim);
}

void convertStorage(Workload &w)
{
    for (const Value &entry : w.service["volumes"].list()) {
        if (isInOwnClaim(w, w.name, entry))
            addAnonymousVolume(w, entry["target"]);
        else
            addMount(w, entry, {w.key});
    }
    for (const Value &entry : w.service["tmpfs"].list())
        addShortTmpfs(w, entry);
    keepUndeclaredVolumes(w, {w.key});
    const QList<Lender> lenders = lendersOf(w);
    for (const Lender &lender : lenders) {
        addLentMounts(w, lender);
        keepUndeclaredVolumes(w, lender);
    }
    shareOwnClaims(w, lenders);
    if (const Value &node = w.service["x-quarterdeck-node"])
        kube::setEntry(w.pod, "nodeSelector", "kubernetes.io/hostname", node.text());
    if (const QString &node = w.survey.inPlaceNode; !node.isEmpty()) {
        const Value &named = w.service["x-quarterdeck-node"];
        w.context.expect(named, named.text() == node, node + ", where the project runs in place");
        kube::setEntry(w.pod, "nodeSelector", "kubernetes.io/hostname", node);
        claim(w, kProjectClaim);
    }
    if (const Value &size = w.service["shm_size"])
        addMemory(w, size.make("/dev/shm"), w.context.bytes(size));
    for (const char *section : {"secrets", "configs"}) {
        for (const Value &entry : w.service[section].list())
            addGrant(w, section, entry);
    }
    if (!w.uploadItems.isEmpty()) {
        QJsonObject secret;
        if (!w.fileAccess.isEmpty())
            kube::setEntry(
                secret, "metadata.annotations", kube::composepod::kFileAccess,
                jsonText(w.fileAccess));
        const QJsonObject source{
            {"secretName", w.addSecret("files", w.uploads, secret)}, {"items", w.uploadItems}};
        w.volumes[kUploads] = {{"name", kUploads}, {"secret", source}};
    }
    w.annotations["quarterdeck/keep-image-volumes"] = "true";
    if (!w.filledPaths.isEmpty())
        w.annotations["quarterdeck/copy-image-files"] = w.filledPaths.join(u':');
    for (const auto &entry : w.volumes)
        append(w.pod, "volumes", entry.second);
    for (const auto &entry : w.mounts)
        append(w.container, "volumeMounts", entry.second);
}

} // namespace qd::compose
