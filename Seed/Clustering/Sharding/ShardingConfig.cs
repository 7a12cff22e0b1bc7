using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.DistributedData;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// The Akka configuration for seeds that share a database. These seeds form a separate cluster in which Akka handles downing.
/// </summary>
internal static class ShardingConfig
{
    private const string ClusterHocon = """
        akka {
          # Cluster heartbeats use this dispatcher and must not wait for other actors, or the other seeds would remove this seed.
          actor.internal-dispatcher.executor = thread-pool-executor
          cluster {
            gossip-interval = 0.5s
            gossip-time-to-live = 2s
            leader-actions-interval = 0.5s
            unreachable-nodes-reaper-interval = 0.5s
            periodic-tasks-initial-delay = 0.1s
            failure-detector {
              implementation-class = "ClusterMonitor.Seed.Clustering.Sharding.SeedFailureDetector, Seed"
              heartbeat-interval = 0.5s
              acceptable-heartbeat-pause = 2s
              expected-response-after = 0.5s
              monitored-by-nr-of-members = 9
            }

            # A short margin is safe because the database rejects a second writer to the same journal.
            down-removal-margin = 100ms
            run-coordinated-shutdown-when-down = on
            downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
            split-brain-resolver {
              active-strategy = lease-majority
              stable-after = 1s
              down-all-when-unstable = off
              lease-majority {
                lease-implementation = monitor-lease
                acquire-lease-delay-for-minority = 1s
                release-after = 5s
              }
            }

            sharding {
              state-store-mode = ddata
              remember-entities = off
              passivate-idle-entity-after = off
              retry-interval = 0.25s

              # A seed that has just joined may miss a write. The write is retried after this timeout.
              updating-state-timeout = 1s
              waiting-for-state-timeout = 1s
              rebalance-interval = 5s

              # A cluster may have as few as three seeds, so a simple majority of two must be sufficient.
              coordinator-state.write-majority-plus = 0
              coordinator-state.read-majority-plus = 0
              distributed-data {
                majority-min-cap = 1
                durable.keys = []
                notify-subscribers-interval = 0.1s

                # The coordinator uses majority reads and writes. Each gossip round sends the full state, even if it is unchanged.
                gossip-interval = 10s
              }
            }

            singleton.hand-over-retry-interval = 0.2s
            singleton-proxy {
              singleton-identification-interval = 0.5s
              log-singleton-identification-failure = off
              buffer-size = 10000
            }
          }

          coordinated-shutdown.phases.cluster-exiting.timeout = 10s
          persistence.max-concurrent-recoveries = 16

          # After a pause, two seeds may write to a journal alternately. The database orders the events, so all of them are valid.
          persistence.journal.sql.replay-filter.mode = off
        }

        monitor-lease {
          lease-class = "ClusterMonitor.Seed.Clustering.Sharding.SeedLease, Seed"
          heartbeat-timeout = 10s
          heartbeat-interval = 2s
          lease-operation-timeout = 5s
        }
        """;

    /// <summary>
    /// Merges the sharding configuration with the base configuration of a seed. User overrides take precedence over both.
    /// </summary>
    public static Config Create(Config baseConfig, Config overrides) => overrides
        .WithFallback(ConfigurationFactory.ParseString(ClusterHocon))
        .WithFallback(baseConfig)
        .WithFallback(ClusterSharding.DefaultConfig())
        .WithFallback(ClusterSingleton.DefaultConfig())
        .WithFallback(DistributedData.DefaultConfig());
}
