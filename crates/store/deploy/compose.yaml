# Three replicas on one machine, to try them: podman compose -f crates/store/deploy/compose.yaml up --build
# Then found the cluster, once: podman compose -f crates/store/deploy/compose.yaml exec replica0 touch /data/new-cluster
# Clients use any of the ports 6380, 6381 and 6382 of this machine. Replicas are known by their addresses, so these are fixed.
# The service `secrets` creates a password and certificates at the first start. A client gets what it needs with
#   podman compose -f crates/store/deploy/compose.yaml exec replica0 cat /secrets/password     (and /secrets/ca.pem)
#   redis-cli --tls --cacert ca.pem --askpass -h localhost -p 6380
# `restart: always` starts the replicas after a reboot; Podman needs podman-restart.service enabled for that.
# It ignores exit codes, so it also restarts a removed member, which exits again. Delete that container and its entry.
services:
  secrets:
    image: heardof-store
    build:
      context: ../../..
      dockerfile: crates/store/deploy/Containerfile
    user: root
    network_mode: none
    working_dir: /setup
    entrypoint: ["sh", "-euc"]
    command:
      - |
        cd authority
        test -e done && exit
        umask 077
        rm -rf certificates
        od -An -N32 -tx1 /dev/urandom | tr -d ' \n' > password
        heardof-store --certify certificates --peers 172.31.77.10:7100,172.31.77.11:7100,172.31.77.12:7100 --clients 172.31.77.10:6380,172.31.77.11:6380,172.31.77.12:6380
        for id in 0 1 2; do install -m 0400 -o heardof password certificates/ca.pem certificates/replica-172-31-77-1$$id-7100.* ../$$id; done
        touch done
    volumes: ["authority:/setup/authority", "secrets0:/setup/0", "secrets1:/setup/1", "secrets2:/setup/2"]
  replica0:
    image: heardof-store
    command: ["--id", "0", "--peers", "172.31.77.10:7100,172.31.77.11:7100,172.31.77.12:7100", "--clients", "172.31.77.10:6380,172.31.77.11:6380,172.31.77.12:6380", "--password", "/secrets/password", "--certificates", "/secrets"]
    restart: always
    ports: ["127.0.0.1:6380:6380"]
    depends_on: {secrets: {condition: service_completed_successfully}}
    volumes: ["data0:/data", "secrets0:/secrets:ro"]
    networks:
      replicas:
        ipv4_address: 172.31.77.10
  replica1:
    image: heardof-store
    command: ["--id", "1", "--peers", "172.31.77.10:7100,172.31.77.11:7100,172.31.77.12:7100", "--clients", "172.31.77.10:6380,172.31.77.11:6380,172.31.77.12:6380", "--password", "/secrets/password", "--certificates", "/secrets"]
    restart: always
    ports: ["127.0.0.1:6381:6380"]
    depends_on: {secrets: {condition: service_completed_successfully}}
    volumes: ["data1:/data", "secrets1:/secrets:ro"]
    networks:
      replicas:
        ipv4_address: 172.31.77.11
  replica2:
    image: heardof-store
    command: ["--id", "2", "--peers", "172.31.77.10:7100,172.31.77.11:7100,172.31.77.12:7100", "--clients", "172.31.77.10:6380,172.31.77.11:6380,172.31.77.12:6380", "--password", "/secrets/password", "--certificates", "/secrets"]
    restart: always
    ports: ["127.0.0.1:6382:6380"]
    depends_on: {secrets: {condition: service_completed_successfully}}
    volumes: ["data2:/data", "secrets2:/secrets:ro"]
    networks:
      replicas:
        ipv4_address: 172.31.77.12

volumes:
  data0:
  data1:
  data2:
  authority:
  secrets0:
  secrets1:
  secrets2:

networks:
  replicas:
    ipam:
      config:
        - subnet: 172.31.77.0/24
