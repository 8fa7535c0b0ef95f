// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_transfers/selection.h"

#include "console/client/compose/loader.h"
#include "shared/formats/kube/json.h"

namespace qd::project {

QString serviceOf(const QJsonObject &object)
{
    if (kube::stringAt(object, "kind") == deploy::claimResource().kindName)
        return {};
    return kube::objectAt(object, "metadata.labels").value(compose::kServiceLabel).toString();
}

Result<QStringList>
selectServices(const compose::Project &project, const QStringList &keys, bool withDependencies)
{
    const QStringList known = kube::objectAt(project.model, "services").keys();
    QStringList names;
    for (const QString &key : keys) {
        if (!known.contains(key))
            return fail(
                code::notFound,
                "Unknown or inactive service \"" + key + "\". Available: " + known.join(u", "));
        names += compose::objectName(key);
    }
    // Dependencies come first.
    for (auto each = project.objects.crbegin(); each != project.objects.crend(); ++each) {
        if (!withDependencies || !names.contains(serviceOf(*each)))
            continue;
        for (const QString &needed :
             kube::annotationOf(*each, "quarterdeck/depends-on").split(u',', Qt::SkipEmptyParts))
            names += needed.section(u'/', 1).section(u'=', 0, 0);
    }
    names.removeDuplicates();
    return names;
}

QStringList declaredProfiles(const compose::Options &options, const compose::Files &files)
{
    compose::Context context{options, files};
    context.references.emplace();
    const compose::Value model = compose::mergeFiles(context, compose::locateProject(context));
    QStringList profiles;
    for (const auto &service : model["services"].map())
        profiles += service.second["profiles"].texts();
    return profiles;
}

QStringList
profilesOf(const QStringList &keys, const compose::Options &options, const compose::Files &files)
{
    compose::Context context{options, files}; // the conversion reports its errors
    context.references.emplace();
    const compose::Value model = compose::mergeFiles(context, compose::locateProject(context));
    QStringList profiles;
    for (const QString &key : keys)
        profiles += model["services"][key]["profiles"].texts();
    if (!profiles.isEmpty() && options.profiles.isEmpty()) // a given one would hide these
        profiles += context.variables.value("COMPOSE_PROFILES")
                        .remove(u' ')
                        .split(u',', Qt::SkipEmptyParts);
    return profiles;
}

} // namespace qd::project
