# Three replicas on one machine, to try them: podman compose -f crates/store/deploy/compose.yaml up --build
# Clients use any of the ports 6380, 6381 and 6382 of this machine. Replicas are known by their addresses, so these are fixed.
# The ports are published on loopback only, because there is no password.
# `restart: always` starts the replicas after a reboot; Podman needs podman-restart.service enabled for that.
# It ignores exit codes, so it also restarts a removed member, which exits again. Delete that container and its entry.
services:
  replica0:
    image: heardof-store
    build:
      context: ../../..
      dockerfile: crates/store/deploy/Containerfile
    command: ["--id", "0", "--peers", "172.31.77.10:7100,172.31.77.11:7100,172.31.77.12:7100", "--clients", "172.31.77.10:6380,172.31.77.11:6380,172.31.77.12:6380"]
    restart: always
    ports: ["127.0.0.1:6380:6380"]
    volumes: ["data0:/data"]
    networks:
      replicas:
        ipv4_address: 172.31.77.10
  replica1:
    image: heardof-store
    command: ["--id", "1", "--peers", "172.31.77.10:7100,172.31.77.11:7100,172.31.77.12:7100", "--clients", "172.31.77.10:6380,172.31.77.11:6380,172.31.77.12:6380"]
    restart: always
    ports: ["127.0.0.1:6381:6380"]
    volumes: ["data1:/data"]
    networks:
      replicas:
        ipv4_address: 172.31.77.11
  replica2:
    image: heardof-store
    command: ["--id", "2", "--peers", "172.31.77.10:7100,172.31.77.11:7100,172.31.77.12:7100", "--clients", "172.31.77.10:6380,172.31.77.11:6380,172.31.77.12:6380"]
    restart: always
    ports: ["127.0.0.1:6382:6380"]
    volumes: ["data2:/data"]
    networks:
      replicas:
        ipv4_address: 172.31.77.12

volumes:
  data0:
  data1:
  data2:

networks:
  replicas:
    ipam:
      config:
        - subnet: 172.31.77.0/24
