PATH=$PATH:/usr/sbin:/opt/bin
