// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/host.h"
#include "console/client/compose/workload.h"
#include "shared/formats/kube/compose_mounts.h"

namespace qd::compose {
namespace {

QStringList mountOptionsOf(const Value &defined)
{
    return QString(defined["driver_opts"]["o"].text()).remove(u' ').split(u',', Qt::SkipEmptyParts);
}

/// Removes NAME=VALUE, and returns the value.
QString takeMountOption(QStringList &options, const QString &name)
{
    for (qsizetype i = 0; i < options.size(); ++i) {
        if (options[i].startsWith(name + u'='))
            return options.takeAt(i).mid(name.size() + 1);
    }
    return {};
}

/// An earlier release ignored the driver, and gave the volume a claim, which now has the data.
bool usesDriver(Context &context, const Value &defined, const QString &key)
{
    const bool isPlain = defined["driver_opts"].fields.empty() &&
                         (!defined["driver"] || defined["driver"].accept("local"));
    if (isPlain || !context.options.host || context.flag(defined["external"]))
        return false;
    const QString claim = objectName(defined["name"] ? defined["name"].text() : key);
    if (!context.options.host->find(context.project.ns + u'/' + claim))
        return true;
    context.warn(
        defined, "The volume " + key + " keeps its data in the claim " + claim +
                     ". To use its driver, copy the data there and rename the volume");
    return false;
}

void turnIntoBind(Context &context, const Value &device, Value &mount)
{
    const QString below = mount["volume"]["subpath"].text();
    Value source = device.make(context.resolve(context.directory, device.text() + u'/' + below));
    source.isRelative = !device.text().startsWith(u'/');
    mount.fields["type"] = mount.make("bind");
    mount.fields["source"] = source;
    mount.fields["x-must-exist"] = mount.make("true");
    mount.fields.erase("volume");
}

QJsonObject nfsSource(Workload &w, const Value &defined, const QString &volume)
{
    const Value &device = defined["driver_opts"]["device"];
    QStringList options = mountOptionsOf(defined);
    const qsizetype colon = device.text().indexOf(u":/");
    const QString path = device.text().mid(colon + 1);
    QString server = takeMountOption(options, "addr");
    if (server.isEmpty() && colon > 0)
        server = device.text().left(colon);
    if (server.isEmpty() || !path.startsWith(u'/'))
        w.context.reject(defined, "An NFS volume needs \"o: addr=SERVER\" and \"device: :/PATH\"");
    if (defined["driver_opts"]["type"].text() == u"nfs4" && options.filter("vers=").isEmpty())
        options += "vers=4";
    for (const QString &option : std::as_const(options)) {
        if (!kube::composepod::isPlainNfsOption(option))
            w.context.reject(defined, "The NFS option " + option + " is not supported");
    }
    if (!options.isEmpty())
        kube::setEntry(w.options, "nfsOptions", volume, options.join(u','));
    return {{"server", server}, {"path", path}};
}

QJsonObject memorySource(Workload &w, const Value &defined, const Value &source)
{
    if (w.survey.volumeMounts.value(source.text()) > 1)
        w.context.reject(
            defined, "A tmpfs volume can have only one mount; remove driver_opts to share it");
    return tmpfsSource(w, defined, mountOptionsOf(defined));
}

} // namespace

QJsonObject tmpfsSource(Workload &w, const Value &at, const QStringList &options)
{
    QJsonObject source{{"medium", "Memory"}};
    QJsonObject access;
    for (const QString &option : options) {
        const QString name = option.section(u'=', 0, 0);
        const QString value = option.section(u'=', 1);
        if (matchesWhole(
                option, "rw|exec|nosuid|nodev|defaults|(no|rel|nodir)?atime|mode=[01]?777|size=0+["
                        "kmgKMG]?"))
            continue;
        if (!w.context.isPortable && matchesWhole(option, R"(size=\d+[kmgKMG]?)"))
            source["sizeLimit"] = QString::number(w.context.bytes(at.make(value)));
        else if (!w.context.isPortable && option == u"noexec")
            access[name] = true;
        else if (
            !w.context.isPortable && matchesWhole(option, R"(mode=0?[0-7]{1,4}|[ug]id=\d{1,9})"))
            access[name] = value.toInt(nullptr, name == u"mode" ? 8 : 10);
        else
            w.context.refuse(at, "The tmpfs option " + option + " is not supported");
    }
    if (!access.isEmpty())
        kube::setEntry(w.options, "tmpfs", QString::number(w.volumes.size()), access);
    return source;
}

void resolveBoundVolumes(Context &context, Value &model)
{
    if (!model["services"])
        return;
    for (auto &[key, service] : model.fields["services"].fields) {
        if (!service["volumes"])
            continue;
        for (Value &mount : service.fields["volumes"].items) {
            const QString name = mount["source"].text();
            const Value &defined = model["volumes"][name];
            if (mount["type"].scalar != u"volume" || !usesDriver(context, defined, name))
                continue;
            const QStringList options = mountOptionsOf(defined);
            const Value &device = defined["driver_opts"]["device"];
            if (!options.contains(u"bind") && !options.contains(u"rbind"))
                continue;
            if (device.text().isEmpty())
                context.reject(defined, "The volume " + name + " needs a device to bind");
            defined.isHandled = true;
            turnIntoBind(context, device, mount);
            if (options.contains(u"ro"))
                mount.fields["read_only"] = mount.make("true");
        }
    }
}

QString addDriverVolume(Workload &w, const Value &source)
{
    const Value &defined = w.model["volumes"][source.text()];
    if (!usesDriver(w.context, defined, source.text()))
        return {};
    defined.isHandled = true;
    const QString name = QString::number(w.volumes.size());
    const bool isLocal = !defined["driver"] || defined["driver"].accept("local");
    const Value &type = isLocal ? defined["driver_opts"]["type"] : defined["driver"];
    if (isLocal && type.accept("nfs4?"))
        w.volumes[name] = {{"name", name}, {"nfs", nfsSource(w, defined, name)}};
    else if (isLocal && type.accept("tmpfs"))
        w.volumes[name] = {{"name", name}, {"emptyDir", memorySource(w, defined, source)}};
    else
        w.context.reject(
            defined, "Volumes of the type \"" + type.scalar +
                         "\" are not supported. Mount it on a node, and use that path");
    return name;
}

} // namespace qd::compose
