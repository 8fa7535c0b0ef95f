// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/workload.h"

#include "shared/os/paths.h"

namespace qd::compose {
namespace {

/// The builder reads each secret itself, so that none is in its arguments or in the cluster.
void addBuildSecrets(Workload &w, Build &out)
{
    for (const Value &entry : w.service["build"]["secrets"].list()) {
        const bool isShort = entry.kind == Value::Kind::Text;
        const Value &source = isShort ? entry : entry["source"];
        const Value &defined = w.definition("secrets", source.otherwise(entry));
        const QString id = (isShort ? source : entry["target"].otherwise(source)).text();
        const Value &variable = defined["environment"];
        if (!defined["file"] && !variable) { // no error, because the image may be pulled instead
            w.context.warn(
                entry, "A build gets only secrets from a \"file\" or an \"environment\"");
            continue;
        }
        if (const auto value = w.context.variable(variable))
            out.environment[variable.text()] = *value;
        out.arguments += "--secret=id=" + id +
                         (variable ? ",env=" + variable.text() : ",src=" + defined["file"].text());
    }
}

} // namespace

QString convertBuild(Workload &w)
{
    const Value &build = w.service["build"];
    const Project &project = w.context.project;
    Build out{w.name, w.service["image"].text()};
    // An imported name hides the registry's image from the whole cluster, so it is the service's
    // own.
    out.repository =
        QStringList{"quarterdeck.invalid", project.ns, project.name, w.name}.join(u'/');
    out.image = out.image.isEmpty() ? out.repository : out.image;
    out.isForced = w.service["pull_policy"].accept("build");
    out.input = build["dockerfile_inline"].text().toUtf8();
    const QString context = build["context"] ? build["context"].text() : w.context.directory;
    const auto add = [&out](const QString &option, const QString &value) {
        if (!value.isEmpty())
            out.arguments += "--" + option + u'=' + value;
    };
    const QString file = build["dockerfile"].text();
    if (!out.input.isEmpty())
        add("file", "-");
    else if (!file.isEmpty())
        add("file", os::isAbsolutePath(context) ? w.context.resolve(context, file) : file);
    add("target", build["target"].text());
    add("network", build["network"].text());
    add("platform", w.service["platform"].text());
    for (const auto &[name, value] : build["args"].map()) {
        if (value || w.context.variables.contains(name))
            add("build-arg", name + u'=' + (value ? value.text() : w.context.variables[name]));
    }
    for (const auto &[name, value] : build["labels"].map())
        add("label", name + u'=' + value.text());
    for (const QString &image : build["cache_from"].texts())
        add("cache-from", image);
    addBuildSecrets(w, out);
    if (w.context.flag(build["no_cache"]))
        out.arguments += "--no-cache";
    if (w.context.flag(build["pull"]))
        out.arguments += "--pull";
    out.arguments += context;
    w.context.project.builds += out;
    return out.image;
}

} // namespace qd::compose
