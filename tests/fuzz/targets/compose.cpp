// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/labels.h"
#include "tests/fuzz/target.h"
#include "tests/support/compose_files.h"

namespace qd::fuzz {
namespace {

/// The input is a Compose file, .env and an override file, separated by form feeds.
Finding convertCompose(const QByteArray &input)
{
    const QByteArrayList parts = input.split('\f');
    const auto project = test::convertTree(
        {{"compose.yaml", parts.value(0)},
         {".env", parts.value(1)},
         {"compose.override.yaml", parts.value(2)},
         {"conf/a", "text"}});
    if (!project && project.error().detail.value("line").toInt() < 1)
        return {"an error has no line: " + project.error().message, {}};
    if (!project)
        return {{}, project.error().message.section(u' ', 1, 1).left(8).toUtf8()};
    QByteArray way = QByteArray::number(project->warnings.size());
    for (const QJsonObject &object : project->objects) {
        if (!kube::isDnsLabel(kube::stringAt(object, "metadata.name")) ||
            !kube::isDnsLabel(project->name))
            return {"an object has an invalid name", {}};
        way += kube::stringAt(object, "kind").right(1).toUtf8();
    }
    for (const compose::Warning &warning : project->warnings) {
        if (warning.line < 1)
            return {"a warning has no line: " + warning.message, {}};
    }
    return {{}, way};
}

QByteArrayList composeSeeds()
{
    return {
        ("kind: List\n# quarterdeck-compose-1 "
         "e10267b4c2f1fde0cde521f49898816354ea4075182176dc860a09aee27b2351 "
         "c2VydmljZXM6IHt3ZWI6IHtpbWFnZTogYX19\n"),
        ("include: [{path: compose.override.yaml, env_file: .env}]\nservices:\n  a:\n    image: a\n"
         "    expose: [1]\n    labels:\n    - traefik.http.routers.a.rule=Host(`a`) && Path(`/`)\n"
         "    - traefik.http.routers.a.tls=true\n    ulimits: {core: -1}\n\f\f"
         "services: {b: {image: b, network_mode: 'service:a', devices: ['/dev/a:/b:r']}}\n"),
        ("x-a: &a {image: 'a:${T:-${U-1}}'}\nservices:\n  a:\n    <<: *a\n    env_file: .env\n"
         "    command: sh -c 'a \"$$(b)\"'\n    ports: ['127.0.0.1:80-81:90-91/udp', 5]\n"
         "  b: {extends: a, depends_on: {a: {condition: service_healthy}}}\n"
         "\fexport T=\"a\"\nB='x\ny' # c\nC=${T:+b} #\n\fservices: {a: {ports: !reset []}}\n"),
        ("services:\n  a:\n    image: a\n    volumes: [/x, '/y:/y:rshared']\n    runtime: runc\n"
         "    post_start: [{command: a b, environment: [A=1]}]\n"
         "    deploy: {placement: {constraints: [node.role != worker, node.labels.a==b]}}\n"
         "  b: {image: b, volumes_from: ['a:ro'], security_opt: ['label:type:t']}\n"),
        ("services:\n  a_b:\n    image: a\n    volumes:\n    - ./conf:/c:ro\n    - v:/v\n    - /x\n"
         "    secrets: [s]\n    healthcheck: {test: x, interval: 1m}\n    mem_limit: 1g\n"
         "    networks: {n: {aliases: [c]}}\n    extra_hosts: {h: 10.0.0.1}\n"
         "volumes: {v: }\nnetworks: {n: }\nsecrets: {s: {file: conf/a}}\n")};
}

} // namespace

Target composeTarget()
{
    return {"compose", composeSeeds, convertCompose};
}

} // namespace qd::fuzz
