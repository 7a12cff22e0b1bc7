using ClusterMonitor.Seed.Alerts.Notify.Channels;
using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Outputs.Kinds;

/// <summary>
/// Sends to a topic exchange of RabbitMQ, and answers questions that programs send through a queue. The client library is loaded with the
/// first connection, so none of its types may be used here.
/// </summary>
/// <param name="Servers">One of them is used, in any order.</param>
/// <param name="Password">Null: the one of RabbitMQ's default user, who may connect only from the same machine.</param>
/// <param name="Answers">Answers questions from the queue.</param>
internal sealed record RabbitMqOutput(
    ImmutableArray<HostPort> Servers,
    TlsTrust? Tls,
    string Vhost,
    string User,
    Secret? Password,
    string Exchange,
    TimeSpan? SampleEvery,
    bool Answers) : IOutput
{
    /// <summary>Interval of readings of the ledgers.</summary>
    private static readonly TimeSpan s_pace = TimeSpan.FromSeconds(0.5);

    private static readonly TimeSpan s_queueRetryDelay = TimeSpan.FromSeconds(30);

    public string Where => $"RabbitMQ at {string.Join(", ", Servers)}";

    public static IOutput Read(ReceiverFields fields, ChannelDependencies needs)
    {
        var secure = fields.Flag("tls", ifAbsent: true);
        var trust = TlsTrust.Read(fields);
        var user = fields.OptionalText("user");
        var servers = fields.Servers("server", secure ? 5671 : 5672);
        return new RabbitMqOutput(
            servers.IsEmpty ? throw fields.Wrong("server", HostPort.Hint) : servers,
            secure ? trust : null,
            fields.OptionalText("vhost") ?? "/",
            user ?? "guest",
            user is null ? null : fields.Secret("password"),
            fields.OptionalText("exchange") ?? "clustermonitor",
            Samples.Every(fields),
            fields.Flag("questions", ifAbsent: false));
    }

    public async Task RunAsync(OutputRun run, CancellationToken token)
    {
        await using var session = await RabbitMqSession.OpenAsync(this, run.Vault, token).ConfigureAwait(false);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(token);

        // A server that is short of memory or disk accepts connections but no messages.
        session.Blocked = why => run.Warn($"{Where}: it takes nothing: {why}");
        await SendTestAsync(session, token).ConfigureAwait(false);
        run.Works();
        Task[] loops = [session.EndAsync(end.Token), SendEventsAsync(run, session, end.Token), SendSamplesAsync(run, session, end.Token)];
        var answering = Answers ? StartAnsweringAsync(run, session, end.Token) : Task.CompletedTask;
        try
        {
            await foreach (var ended in Task.WhenEach([.. loops, answering]).ConfigureAwait(false))
            {
                await ended.ConfigureAwait(false);
            }
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll([.. loops, answering]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async Task TryAsync(SecretRedactor vault, CancellationToken token)
    {
        await using var session = await RabbitMqSession.OpenAsync(this, vault, token).ConfigureAwait(false);
        await SendTestAsync(session, token).ConfigureAwait(false);
        if (Answers)
        {
            await session.DeclareQuestionsAsync(token).ConfigureAwait(false);
        }
    }

    /// <summary>Retries until the queue can be consumed. Events and samples are sent in the meantime.</summary>
    private async Task StartAnsweringAsync(OutputRun run, RabbitMqSession session, CancellationToken token)
    {
        while (true)
        {
            try
            {
                await session.AnswerAsync(question => RpcRequestHandler.AnswerAsync(question, run, token), token).ConfigureAwait(false);
                run.SetDegraded("");
                return;
            }
            catch (OutputException e)
            {
                run.SetDegraded($"{Where}: questions are not answered: {e.Message}");
            }

            await Task.Delay(s_queueRetryDelay, run.Time, token).ConfigureAwait(false);
        }
    }

    private static Task SendTestAsync(RabbitMqSession session, CancellationToken token) =>
        session.SendAsync(["test"], "", """{"test":true}"""u8.ToArray(), isKept: false, token);

    private static async Task SendEventsAsync(OutputRun run, RabbitMqSession session, CancellationToken token)
    {
        using var timer = new PeriodicTimer(s_pace, run.Time);
        do
        {
            foreach (var batch in Batches(await run.Events.NextAsync(token).ConfigureAwait(false)))
            {
                try
                {
                    await Task.WhenAll(batch.Select(SendAsync)).ConfigureAwait(false);
                }
                finally
                {
                    run.Save();
                }

                run.Works();
            }
        }
        while (await timer.WaitForNextTickAsync(token).ConfigureAwait(false));

        async Task SendAsync(OutputEvent e)
        {
            await session.SendAsync(e.Topic, e.Id, e.Json, isKept: true, token).ConfigureAwait(false);
            run.Events.Confirm(e);
        }
    }

    /// <summary>Groups of events that can be sent at the same time: each is about another subject.</summary>
    private static IEnumerable<IReadOnlyCollection<OutputEvent>> Batches(IReadOnlyList<OutputEvent> events)
    {
        const int most = 100;
        var batch = new Dictionary<string, OutputEvent>(StringComparer.Ordinal);
        foreach (var e in events)
        {
            if (batch.Count == most || batch.ContainsKey(e.Subject))
            {
                yield return batch.Values;
                batch = new Dictionary<string, OutputEvent>(StringComparer.Ordinal);
            }

            batch.Add(e.Subject, e);
        }

        if (batch.Count > 0)
        {
            yield return batch.Values;
        }
    }

    private static async Task SendSamplesAsync(OutputRun run, RabbitMqSession session, CancellationToken token)
    {
        while (true)
        {
            foreach (var some in (await run.Samples.NextAsync(token).ConfigureAwait(false)).Chunk(100))
            {
                await Task.WhenAll(some.Select(s => session.SendAsync(
                    ["sample", s.Node.Name],
                    $"sample:{s.Newest.NodeId}:{s.Newest.Sample.TimeMs}",
                    SampleJson.Write(s),
                    isKept: false,
                    token))).ConfigureAwait(false);
            }

            run.Samples.Done();
            run.Works();
        }
    }
}
