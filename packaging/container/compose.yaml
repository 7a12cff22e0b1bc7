# Runs a seed and an agent that monitors the container host. Usage:
#   packaging/build.sh && docker compose --file packaging/container/compose.yaml up --detach
#   docker compose --file packaging/container/compose.yaml exec seed clustermonitor node add
services:
  seed:
    build: {context: ../.., dockerfile: packaging/container/Containerfile, target: seed}
    restart: unless-stopped
    network_mode: host
    volumes: ["state:/var/lib/clustermonitor"]
    healthcheck:
      # The image does not include curl. Update this command if you enable TLS or change the port in monitor.seed.web.
      test:
        - CMD
        - bash
        - -c
        - exec 3<>/dev/tcp/127.0.0.1/4080 && printf 'GET /ready HTTP/1.0\r\n\r\n' >&3 && read -r _ status _ <&3 && [ "$$status" = 200 ]
      interval: 10s
      timeout: 5s
      start_period: 60s

  agent:
    build: {context: ../.., dockerfile: packaging/container/Containerfile, target: agent}
    restart: unless-stopped
    depends_on: [seed]
    # The agent uses the local agent certificate from the shared volume, so it does not need to join.
    command: [clustermonitor, agent, run, --seed, "127.0.0.1:4053"]
    network_mode: host
    pid: host
    # Docker uses rslave for this mount by itself. If the option is specified, Podman 4.3 omits nested mounts such as /proc.
    volumes: ["state:/var/lib/clustermonitor", "/:/host:ro"]

volumes:
  state:
