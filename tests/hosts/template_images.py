# SPDX-License-Identifier: GPL-3.0-or-later
"""Stand-ins for the images that the built-in templates name. The programs are real. The entry points are our own, and
obey the variables and paths that the publishers document."""
import application_images
import sample_images
from program_images import APPS, layer_of, postgresql_layer

NODE_RED = "nodered/node-red:5.0"
# By image: its root in application_images, its user, and its entry point.
RECIPES = {
    NODE_RED: ("node-red", "1000", """
export HOME=/data
exec node /opt/node-red/node_modules/node-red/red.js --userDir /data"""),
    "rabbitmq:4.3-management": ("rabbitmq", "rabbitmq", """
export HOME=/var/lib/rabbitmq LANG=C.UTF-8 ERL_MAX_PORTS=4096 RABBITMQ_ENABLED_PLUGINS_FILE=/tmp/plugins
echo '[rabbitmq_management].' >/tmp/plugins
exec /usr/lib/rabbitmq/bin/rabbitmq-server"""),
    "mariadb:11.8": ("mariadb", "root", """
install -d -o mysql /run/mysqld
: >/tmp/first.sql
if [ ! -d /var/lib/mysql/mysql ]; then
    mariadb-install-db --user=mysql --skip-test-db --innodb-log-file-size=8M
    cat >/tmp/first.sql <<END
CREATE DATABASE $MARIADB_DATABASE;
GRANT ALL ON $MARIADB_DATABASE.* TO $MARIADB_USER IDENTIFIED BY '$MARIADB_PASSWORD';
ALTER USER root@localhost IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';
END
fi
exec mariadbd --user=mysql --bind-address=0.0.0.0 --skip-name-resolve --innodb-log-file-size=8M \\
    --init-file=/tmp/first.sql"""),
    "wordpress:7-apache": ("wordpress", "root", """
cd /var/www/html
if [ ! -f index.php ]; then
    cp -a /usr/share/wordpress/. .
    find . -xtype l -exec sh -c 'ln -sfn "$(readlink -m "/usr/share/wordpress/$0")" "$0"' {} ';'
    rm -f index.html .htaccess wp-config.php
    cat >wp-config.php <<'END'
<?php
foreach (['DB_HOST', 'DB_NAME', 'DB_USER', 'DB_PASSWORD'] as $name) define($name, getenv("WORDPRESS_$name"));
if (($_SERVER['HTTP_X_FORWARDED_PROTO'] ?? '') === 'https') $_SERVER['HTTPS'] = 'on';
define('WP_HTTP_BLOCK_EXTERNAL', true);
$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
END
fi
mkdir -p /run/apache2
. /etc/apache2/envvars
exec apache2 -DFOREGROUND"""),
    "postgres:18": ("", "65534", """
export PGDATA=/var/lib/postgresql/18/docker
if [ ! -d $PGDATA ]; then
    echo "$POSTGRES_PASSWORD" >/tmp/password
    initdb --no-sync --username "$POSTGRES_USER" --pwfile /tmp/password --auth scram-sha-256
    echo 'host all all all scram-sha-256' >>$PGDATA/pg_hba.conf
    echo "CREATE DATABASE $POSTGRES_DB" | postgres --single postgres
fi
exec postgres -h '*'"""),
}


def download(name: str) -> None:
    """Call it before creating a Site."""
    if root := RECIPES[name][0]:
        application_images.root_archive(root)


def image(name: str) -> sample_images.Image:
    root, user, script = RECIPES[name]
    busybox, entry_point = sample_images.image(name, {"/start": f"#!/bin/sh -e{script}\n"}).layers
    layers = ([application_images.root_archive(root).read_bytes()] if root
              else [busybox, postgresql_layer(), layer_of(["bin/pg_isready"])])
    config = {"Cmd": ["/start"], "User": user, "Env": [f"PATH={APPS}/bin:/usr/sbin:/usr/bin:/bin"]}
    return sample_images.from_layers(name, [*layers, entry_point], config)
