using Akka.Actor.Setup;
using Akka.Configuration;

namespace ClusterMonitor.TestKit;

/// <summary>The test kit for actors. Raises Akka.NET's default timeouts of 3 to 5 s, which a busy machine can exceed.</summary>
public class AkkaTestKit : Akka.TestKit.Xunit2.TestKit
{
    public const string Timeouts = "akka.test { single-expect-default = 20s, default-timeout = 20s, startup-timeout = 20s }";

    public AkkaTestKit()
        : base(Timeouts)
    {
    }

    public AkkaTestKit(Config config)
        : base(config.WithFallback(ConfigurationFactory.ParseString(Timeouts)))
    {
    }

    /// <param name="setup">Its configuration must include <see cref="Timeouts"/>.</param>
    public AkkaTestKit(ActorSystemSetup setup)
        : base(setup)
    {
    }
}
