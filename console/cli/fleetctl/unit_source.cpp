// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/unit_source.h"

#include "shared/formats/unitfile/check.h"
#include "shared/formats/unitfile/fleet_section.h"
#include "shared/formats/unitfile/known_keys.h"
#include "shared/formats/unitfile/legacy_docker.h"
#include "shared/formats/unitfile/support.h"
#include "shared/formats/unitfile/unit_name.h"
#include "shared/os/text_file.h"

#include <QFileInfo>

namespace qd::fleetctl {

namespace {

using Source = Result<std::optional<unitfile::UnitFile>>;

/// Nothing: there is no such file.
Source readFile(const QString &path)
{
    const auto refuse = [&path](const QString &why) {
        return fail(
            code::badInput, QStringLiteral("failed getting Unit(%1) from file: %2").arg(path, why));
    };
    if (const QFileInfo file(path); !file.exists() || file.isDir())
        return std::optional<unitfile::UnitFile>();
    const auto text = readTextFile(path, kMaxUnitFileBytes, LineEnds::Keep);
    if (!text)
        return refuse(text.error().cause->text());
    const unitfile::UnitFile out = unitfile::parse(*text);
    for (const unitfile::Problem &problem : out.problems) {
        if (problem.severity == unitfile::Problem::Error)
            return refuse(QStringLiteral("line %1: %2").arg(problem.line).arg(problem.message));
    }
    return std::optional(out);
}

/// Where the file of the unit is: "hello" means hello.service there, too.
QString pathOf(const QString &argument)
{
    return argument + unitNameOf(argument).mid(QFileInfo(argument).fileName().size());
}

QString hashOf(const unitfile::UnitFile &file)
{
    return unitfile::fleetHash(unitfile::serialize(file));
}

/// What the unit is to be made of; nothing: it is nowhere.
Source sourceOf(Registry &registry, const QString &path, const QString &name)
{
    if (const auto file = readFile(path); !file || *file)
        return file;
    const QString model = unitfile::templateOf(name);
    if (model.isEmpty() || model == name)
        return std::optional<unitfile::UnitFile>();
    const auto stored = registry.unit(model);
    if (!stored)
        return fail(stored.error());
    if (*stored)
        return std::optional((*stored)->file);
    return readFile(QFileInfo(path).path() + QLatin1Char('/') + model);
}

/// What fleetd would pass over without a word: the unit would run where it should not (F39, F40).
void warnOfOddities(
    const QString &name, const unitfile::UnitFile &file,
    const std::function<void(const QString &)> &warn)
{
    for (const unitfile::Problem &problem : unitfile::checkFleetSection(name, file))
        warn(QStringLiteral("WARNING: ") + problem.message);
    const QByteArray text = unitfile::serialize(file);
    QList<unitfile::Problem> problems =
        unitfile::check(name, text) +
        unitfile::checkSupport(name, unitfile::parse(text), unitfile::Problem::Warning);
    problems.removeIf([](const auto &one) { return one.severity == unitfile::Problem::Error; });
    for (const unitfile::Problem &problem : problems + unitfile::checkLegacyDocker(file))
        warn(QStringLiteral("WARNING: Unit %1: %2").arg(name, problem.message));
    for (const unitfile::Option &option : file.options) {
        const QString key = unitfile::modernFleetKey(option.name);
        if (option.section == QLatin1String("X-Fleet") &&
            unitfile::directiveOf(option.section, key) == nullptr)
            warn(QStringLiteral("WARNING: Unit %1: unrecognized requirement in [X-Fleet] section: "
                                "\"%2\"")
                     .arg(name, option.name));
    }
}

Result<void> replaceIfMay(
    Registry &registry, const StoredUnit &known, const QString &path, GivesWay givesWay,
    const std::function<void(const QString &)> &warn)
{
    const auto file = readFile(path);
    if (!file && givesWay == GivesWay::None) {
        warn(QStringLiteral("WARNING: ") + file.error().text()); // what the cluster has will do
        return {};
    }
    if (!file)
        return fail(file.error());
    const std::optional<unitfile::UnitFile> &local = *file;
    if (!local || hashOf(*local) == known.hash())
        return {};
    const bool isLaunched = known.desired == QLatin1String("launched");
    if (givesWay == GivesWay::None || (givesWay == GivesWay::NotLaunched && isLaunched)) {
        warn(QStringLiteral("WARNING: Unit %1 in registry differs from local unit file %2")
                 .arg(known.name, path));
        return {};
    }
    warnOfOddities(known.name, *local, warn);
    return registry.create(
        known.name, *local, givesWay == GivesWay::Anew ? QString() : known.desired);
}

Result<void> createOne(
    Registry &registry, const QString &argument, GivesWay givesWay,
    const std::function<void(const QString &)> &warn)
{
    const QString name = unitNameOf(argument);
    const QString path = pathOf(argument);
    const auto known = registry.unit(name);
    if (!known)
        return fail(known.error());
    if (*known)
        return replaceIfMay(registry, **known, path, givesWay, warn);
    const auto source = sourceOf(registry, path, name);
    if (!source)
        return fail(source.error());
    if (*source) {
        warnOfOddities(name, **source, warn);
        return registry.create(name, **source);
    }
    const QString model = unitfile::templateOf(name);
    return fail(
        code::notFound,
        model.isEmpty() || model == name
            ? QStringLiteral("unable to find Unit(%1) in Registry or on filesystem").arg(name)
            : QStringLiteral("unable to find Unit(%1) or template Unit(%2) in Registry or on "
                             "filesystem")
                  .arg(name, model));
}

} // namespace

QString unitNameOf(const QString &argument)
{
    static const QStringList types{"service", "socket", "timer",    "path",
                                   "device",  "mount",  "automount"};
    const QString name = QFileInfo(argument).fileName();
    const qsizetype dot = name.lastIndexOf(QLatin1Char('.'));
    return dot >= 0 && types.contains(name.mid(dot + 1)) ? name : name + QStringLiteral(".service");
}

Result<void> createMissing(
    Registry &registry, const QStringList &arguments, GivesWay givesWay,
    const std::function<void(const QString &)> &warn)
{
    for (const QString &argument : arguments) {
        if (const auto made = createOne(registry, argument, givesWay, warn); !made)
            return made;
    }
    return {};
}

} // namespace qd::fleetctl
