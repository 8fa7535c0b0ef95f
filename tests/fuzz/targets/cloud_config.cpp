// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cloudconfig/plan.h"
#include "agent/cloudconfig/validate.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

using namespace cloudconfig;

Finding readCloudConfig(const QByteArray &input)
{
    const auto text = userDataText(input);
    if (!text)
        return {{}, text.error().code.toLatin1()};
    const QList<cloudconfig::Finding> wrong = validate(*text);
    const qsizetype lines = text->count('\n') + text->count('\r') + 2;
    for (const cloudconfig::Finding &each : wrong) {
        if (each.line < 0 || each.line > lines)
            return {QStringLiteral("a fault in line %1 of %2").arg(each.line).arg(lines), {}};
    }
    QByteArray way = wrong.isEmpty() ? "fine" : wrong.first().message.left(40).toUtf8();
    const auto root = readYaml(*text);
    if (!root)
        return {{}, way};
    const auto plan =
        planOf(*root, {QStringLiteral("node"), {"10.0.0.1", "1.2.3.4", {}, {}}, "A=b\n"});
    if (!plan)
        return {{}, way + plan.error().message.left(30).toUtf8()};
    for (const FileWrite &file : plan->files) {
        if (!file.path.startsWith(u'/'))
            return {QStringLiteral("a file goes to \"%1\"").arg(file.path), {}};
    }
    way += QByteArray::number(plan->files.size()) + '/' + QByteArray::number(plan->units.size());
    return {{}, way + (plan->remarks.isEmpty() ? "" : plan->remarks.first().left(30).toUtf8())};
}

QByteArrayList documents()
{
    return {
        "#cloud-config\nhostname: a\nssh_authorized_keys:\n  - ssh-rsa AAAA\nwrite_files:\n"
        "  - path: /etc/a\n    permissions: 0644\n    owner: root\n    encoding: base64\n"
        "    content: aGk=\ncoreos:\n  etcd2:\n    discovery: https://discovery.etcd.io/x\n"
        "    listen-peer-urls: http://$private_ipv4:2380\n  fleet: {metadata: \"a=b\"}\n"
        "  update: {reboot-strategy: etcd-lock}\n  units:\n    - name: a.service\n"
        "      command: start\n      enable: true\n      content: |\n        [Service]\n"
        "        ExecStart=/bin/true\n      drop-ins:\n        - name: 10-a.conf\n"
        "          content: \"[Service]\\n\"\n",
        "#cloud-config\na: &a [1, 2.5, off, ~, !!binary aGk=]\nb: *a\nusers:\n  - name: core\n"
        "    groups: [sudo, docker]\n    no-create-home: true\nmanage_etc_hosts: localhost\n",
        "\xef\xbb\xbf#cloud-config\r\na: &a {b: !!str null}\r\nc: &c {<<: [*a], f: &a 1, d: !!int "
        "'1'}\r\ne: *a\r\n",
        "#!/bin/sh\ntrue\n",
        "{\"ignition\": {\"version\": \"2.0.0\"}}",
        ""};
}

} // namespace

Target cloudConfigTarget()
{
    return {"cloud-config", documents, readCloudConfig};
}

} // namespace qd::fuzz
