// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/project/selection.h"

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

Task<deploy::Plan> planServices(
    kubeclient::Client client, deploy::Application application, QList<QJsonObject> deployed,
    QStringList services)
{
    const auto isOthers = [&services](const QJsonObject &object) {
        const QString service = serviceOf(object);
        return !services.isEmpty() && !service.isEmpty() && !services.contains(service);
    };
    deployed.removeIf(std::not_fn(isOthers));
    for (const QJsonObject &object : std::exchange(application.objects, {})) {
        const qsizetype old =
            std::ranges::find(deployed, deploy::nameOf(object), deploy::nameOf) - deployed.begin();
        if (!isOthers(object))
            application.objects += object;
        else if (old < deployed.size())
            application.objects += deployed.takeAt(old);
    }
    application.objects += deployed;
    auto plan = co_await deploy::plan(client, application);
    if (plan)
        plan->changes.removeIf(
            [&](const deploy::Change &change) { return isOthers(change.object); });
    co_return plan;
}

} // namespace qd::project
