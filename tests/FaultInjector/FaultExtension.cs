using System.Globalization;

namespace ClusterMonitor.FaultInjector;

/// <summary>
/// Injects a fault whenever the file in <c>FAULT_FILE</c> appears, and then deletes the file. It contains <c>crash PATH</c> or
/// <c>hang PATH SECONDS</c>. See docs/dev/testing.md.
/// </summary>
public sealed class FaultExtension : ExtensionIdProvider<FaultExtension>, IExtension
{
    private static ActorSystem? _primarySystem;

    public override FaultExtension CreateExtension(ExtendedActorSystem system)
    {
        if (Interlocked.CompareExchange(ref _primarySystem, system, null) is null)
        {
            var file = Environment.GetEnvironmentVariable("FAULT_FILE") ?? throw new InvalidOperationException("FAULT_FILE is not set.");
            _ = PollAsync(system, file);
        }

        return this;
    }

    private static async Task PollAsync(ExtendedActorSystem system, string file)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await timer.WaitForNextTickAsync())
        {
            if (!File.Exists(file) || await File.ReadAllTextAsync(file) is not [.., '\n'] command)
            {
                continue;
            }

            try
            {
                await InjectAsync(system, command.Trim().Split(' '));
                File.Delete(file);
            }
            catch (Exception e) when (e is ActorNotFoundException or FormatException)
            {
                await Console.Error.WriteLineAsync($"Cannot inject \"{command.Trim()}\"; retrying: {e.Message}");
            }
        }
    }

    private static async Task InjectAsync(ExtendedActorSystem system, string[] command)
    {
        (object Message, IActorRef? Sender) fault = command switch
        {
            ["crash", _] => (Kill.Instance, ActorRefs.NoSender),
            ["hang", _, var seconds] => (new Identify(null), new BlockingSender(system, int.Parse(seconds, CultureInfo.InvariantCulture))),
            _ => throw new FormatException("expected \"crash PATH\" or \"hang PATH SECONDS\""),
        };
        var actor = await system.ActorSelection(command[1]).ResolveOne(TimeSpan.FromSeconds(5));

        // The dispatcher may run the actor on the sending thread.
        _ = Task.Run(() => actor.Tell(fault.Message, fault.Sender));
    }

    /// <summary>Blocks the thread of the actor that replies to it.</summary>
    private sealed class BlockingSender(ExtendedActorSystem system, int seconds) : MinimalActorRef
    {
        public override ActorPath Path { get; } = system.Provider.TempPath();

        public override IActorRefProvider Provider => system.Provider;

        protected override void TellInternal(object message, IActorRef sender) => Thread.Sleep(TimeSpan.FromSeconds(seconds));
    }
}
