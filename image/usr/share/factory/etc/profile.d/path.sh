. /etc/profile.env
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin${ROOTPATH:+:$ROOTPATH}
unset ROOTPATH
