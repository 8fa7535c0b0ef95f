// SPDX-License-Identifier: GPL-3.0-or-later
// What an invented node answers about its own units.
#include "demo_client.h"
#include "shared/formats/codec/codec.h"

#include <QCborArray>

namespace qd::demo {

Result<QCborMap> DemoClient::nodeUnit(const QString &method, const QCborMap &params)
{
    const QString name = params.value(QLatin1String("name")).toString();
    if (method == QLatin1String("nodeunit.links")) {
        QList<UnitLinks> found;
        const QCborArray names = params.value(QLatin1String("names")).toArray();
        for (const UnitLinks &links : std::as_const(m_engine.links)) {
            if (names.contains(links.name))
                found.append(links);
        }
        return QCborMap{{QStringLiteral("items"), codec::listToCbor(found)}};
    }
    if (method == QLatin1String("nodeunit.cancel")) {
        const QString job = params.value(QLatin1String("job")).toString();
        m_engine.jobs.removeIf([&job](const NodeJob &one) { return one.id == job; });
        publishAll(QStringLiteral("nodeJobs"), {job});
        return QCborMap{};
    }
    if (method == QLatin1String("nodeunit.act")) {
        const QString verb = params.value(QLatin1String("verb")).toString();
        if (!m_engine.act(verb, name))
            return fail(code::notFound, QStringLiteral("Unit %1 not found.").arg(name));
        setNodeUnit(*m_engine.unit(name));
        const bool isJob = verb.endsWith(QLatin1String("start")) || verb == QLatin1String("stop");
        return isJob ? QCborMap{{QStringLiteral("job"), QStringLiteral("220")}} : QCborMap{};
    }
    if (!m_engine.unit(name) && method != QLatin1String("nodeunit.save"))
        return fail(code::notFound, QStringLiteral("Unit %1 could not be found.").arg(name));
    if (method == QLatin1String("nodeunit.files"))
        return filesOf(name);
    if (method == QLatin1String("nodeunit.save"))
        return saveFile(params);
    const NodeUnit &unit = *m_engine.unit(name);
    return QCborMap{
        {QStringLiteral("unit"), codec::toCbor(unit)},
        {QStringLiteral("properties"), DemoEngine::properties(unit)},
        {QStringLiteral("processes"), codec::listToCbor(m_engine.processes(name, m_second))},
        {QStringLiteral("use"), codec::toCbor(m_engine.use(name, m_second))},
        {QStringLiteral("lines"), codec::listToCbor(DemoData::journal(name, nodeName(), 10))}};
}

QCborMap DemoClient::filesOf(const QString &name)
{
    const QString folder = QStringLiteral("/etc/systemd/system/");
    QList<UnitText> files{m_engine.fileOf(name)};
    const UnitText dropIn = m_engine.textAt(folder + name + QStringLiteral(".d/override.conf"));
    if (!dropIn.sum.isEmpty())
        files.append(dropIn);
    return {
        {QStringLiteral("name"), name},
        {QStringLiteral("files"), codec::listToCbor(files)},
        {QStringLiteral("override"), codec::toCbor(dropIn)},
        {QStringLiteral("full"), codec::toCbor(m_engine.textAt(folder + name))}};
}

Result<QCborMap> DemoClient::saveFile(const QCborMap &params)
{
    const auto text = [&params](const char *name) {
        return params.value(QLatin1String(name)).toString();
    };
    QString path = QStringLiteral("/etc/systemd/system/") + text("name");
    if (!params.value(QLatin1String("full")).toBool())
        path += QStringLiteral(".d/override.conf");
    if (m_engine.textAt(path).sum != text("sum"))
        return fail(code::conflict, path + QStringLiteral(" was modified concurrently."));
    m_engine.write(path, text("text"));
    return QCborMap{{QStringLiteral("file"), codec::toCbor(m_engine.textAt(path))}};
}

} // namespace qd::demo
