using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Alerts.Notify.Words;
using ClusterMonitor.Seed.Alerts.Notify;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;
using IChannel = RabbitMQ.Client.IChannel;
using RabbitMQ.Client;

namespace ClusterMonitor.Seed.Outputs.Kinds;

/// <summary>A connection to RabbitMQ. The library's own recovery is off, as it would hide failures from operators.</summary>
internal sealed class RabbitMqSession : IAsyncDisposable
{
    /// <summary>The queue of questions.</summary>
    private const string Questions = "clustermonitor.ask";

    /// <summary>Bytes of a routing key (AMQP 0-9-1, 4.2.5.3).</summary>
    private const int LongestKey = 255;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_greeting = TimeSpan.FromSeconds(15);

    private readonly IConnection _connection;
    private readonly string _exchange;
    private readonly TaskCompletionSource<string> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IChannel _kept = null!;
    private IChannel _fleeting = null!;
    private string? _blocked;

    private RabbitMqSession(IConnection connection, string exchange)
    {
        _connection = connection;
        _exchange = exchange;
        connection.ConnectionShutdownAsync += (_, e) =>
        {
            _ended.TrySetResult(e.ReplyText);
            return Task.CompletedTask;
        };
        connection.ConnectionBlockedAsync += (_, e) =>
        {
            _blocked = e.Reason;
            Blocked(e.Reason);
            return Task.CompletedTask;
        };
        connection.ConnectionUnblockedAsync += (_, _) =>
        {
            _blocked = null;
            return Task.CompletedTask;
        };
    }

    /// <summary>Called when the server accepts no messages, as it is short of memory or disk.</summary>
    public Action<string> Blocked { get; set; } = _ => { };

    /// <exception cref="OutputException">It is refused, or there is no answer.</exception>
    public static async Task<RabbitMqSession> OpenAsync(RabbitMqOutput output, SecretRedactor vault, CancellationToken token)
    {
        var doubt = "";
        var factory = new ConnectionFactory
        {
            VirtualHost = output.Vhost,
            UserName = output.User,
            Password = output.Password is null ? ConnectionFactory.DefaultPass : vault.Reveal(output.Password),
            ClientProvidedName = "ClusterMonitor",
            AutomaticRecoveryEnabled = false,
            RequestedHeartbeat = TimeSpan.FromSeconds(10),
            RequestedConnectionTimeout = TimeSpan.FromSeconds(10),
            HandshakeContinuationTimeout = TimeSpan.FromSeconds(10),
            ContinuationTimeout = TimeSpan.FromSeconds(10),
        };
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(token);
        patience.CancelAfter(s_greeting);
        try
        {
            var endpoints = output.Servers.Select(Endpoint).ToList();
            var connection = await factory.CreateConnectionAsync(endpoints, patience.Token).ConfigureAwait(false);
            var session = new RabbitMqSession(connection, output.Exchange);
            try
            {
                await session.BeginAsync(token).ConfigureAwait(false);
                return session;
            }
            catch
            {
                await session.DisposeAsync().ConfigureAwait(false);
                throw;
            }
        }
        catch (Exception e) when (doubt.Length > 0 && !token.IsCancellationRequested)
        {
            throw new OutputException(doubt, e);
        }
        catch (OperationCanceledException e) when (!token.IsCancellationRequested)
        {
            var hint = output.Tls is null ? "does it want TLS at this port? Then tls = on" : "does it speak AMQP at this port?";
            throw new OutputException($"no answer within {s_greeting.TotalSeconds} s: {hint}", e);
        }
        catch (Exception e) when (e.GetBaseException() is AuthenticationException tls)
        {
            throw new OutputException($"no TLS at this port, which is usually 5671; tls = off is for one without ({tls.Message})", e);
        }
        catch (Exception e) when (Reason(e) is { } why)
        {
            throw new OutputException(why, e);
        }

        AmqpTcpEndpoint Endpoint(HostPort server)
        {
            if (output.Tls is not { } trust)
            {
                return new AmqpTcpEndpoint(server.Host, server.Port);
            }

            var policy = trust.Client(server.Host).CertificateChainPolicy;
            return new AmqpTcpEndpoint(server.Host, server.Port, new SslOption(server.Host, enabled: true)
            {
                CertificateValidationCallback = (_, certificate, sent, errors) =>
                    (doubt = CertificateValidator.Of(certificate as X509Certificate2, sent, errors, policy)).Length == 0,
            });
        }
    }

    /// <summary>Sends a message, and waits for its confirmation.</summary>
    /// <param name="isKept">It survives a restart of the server in queues that do.</param>
    public async Task SendAsync(ImmutableArray<string> topic, string id, byte[] json, bool isKept, CancellationToken token)
    {
        // Dots part the words of a key; only the last one, a name, may have some.
        var words = topic.Select((word, i) => i == topic.Length - 1 ? word : word.Replace('.', '-'));
        var properties = new BasicProperties
        {
            MessageId = id,
            Type = topic[0],
            ContentType = "application/json",
            AppId = "clustermonitor",
            Persistent = isKept,
        };
        try
        {
            var key = TextSanitizer.ShortUtf8(string.Join('.', words), LongestKey);
            await (isKept ? _kept : _fleeting)
                .BasicPublishAsync(_exchange, key, mandatory: false, properties, json, token)
                .AsTask()
                .WaitAsync(s_patience, token)
                .ConfigureAwait(false);
        }
        catch (TimeoutException e)
        {
            throw new OutputException(
                _blocked is { } why ? $"it takes nothing: {why}" : $"it did not confirm a message within {s_patience.TotalSeconds} s", e);
        }
        catch (Exception e) when (Reason(e) is { } why)
        {
            throw new OutputException(why, e);
        }
    }

    /// <summary>Creates the queue of questions. An existing one is kept: an older seed may have declared it with other arguments.</summary>
    /// <exception cref="OutputException">The server refuses it.</exception>
    public async Task DeclareQuestionsAsync(CancellationToken token)
    {
        try
        {
            if (await ExistsAsync(c => c.QueueDeclarePassiveAsync(Questions, token), token).ConfigureAwait(false))
            {
                return;
            }

            // RabbitMQ 4.3 refuses queues that are neither durable nor exclusive. x-expires removes one that never gets a consumer.
            var limits = new Dictionary<string, object?> { ["x-message-ttl"] = 5_000, ["x-max-length"] = 1_000, ["x-expires"] = 60_000 };
            await using var channel = await _connection.CreateChannelAsync(cancellationToken: token).ConfigureAwait(false);
            await channel.QueueDeclareAsync(
                Questions, durable: true, exclusive: false, autoDelete: true, limits, cancellationToken: token).ConfigureAwait(false);
        }
        catch (Exception e) when (Reason(e) is { } why)
        {
            throw new OutputException($"the queue {Questions}: {why}", e);
        }
    }

    /// <summary>Answers questions until the session ends.</summary>
    public async Task AnswerAsync(Func<ReadOnlyMemory<byte>, Task<byte[]>> answer, CancellationToken token)
    {
        await DeclareQuestionsAsync(token).ConfigureAwait(false);
        var channel = await _connection.CreateChannelAsync(cancellationToken: token).ConfigureAwait(false);
        try
        {
            await channel.BasicQosAsync(0, prefetchCount: 10, global: false, token).ConfigureAwait(false);
            var consumer = new AsyncEventingBasicConsumer(channel);
            consumer.ReceivedAsync += async (_, question) =>
            {
                // The library keeps the body only until the first await.
                var body = question.Body.ToArray();
                if (question.BasicProperties.ReplyTo is { Length: > 0 } to)
                {
                    var properties = new BasicProperties
                    {
                        CorrelationId = question.BasicProperties.CorrelationId,
                        ContentType = "application/json",
                        AppId = "clustermonitor",
                    };
                    await channel.BasicPublishAsync(
                        "", to, mandatory: false, properties, await answer(body).ConfigureAwait(false), token).ConfigureAwait(false);
                }

                await channel.BasicAckAsync(question.DeliveryTag, multiple: false, token).ConfigureAwait(false);
            };
            await channel.BasicConsumeAsync(Questions, autoAck: false, consumer, token).ConfigureAwait(false);
        }
        catch (Exception e) when (Reason(e) is { } why)
        {
            throw new OutputException($"the queue {Questions}: {why}", e);
        }
    }

    /// <summary>Waits until the connection ends.</summary>
    /// <exception cref="OutputException">The reason.</exception>
    public async Task EndAsync(CancellationToken token) =>
        throw new OutputException(await _ended.Task.WaitAsync(token).ConfigureAwait(false));

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _connection.CloseAsync(TimeSpan.FromSeconds(2)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RabbitMQClientException or IOException or TimeoutException or OperationCanceledException)
        {
            // It has ended already.
        }

        await _connection.DisposeAsync().ConfigureAwait(false);
    }

    private async Task BeginAsync(CancellationToken token)
    {
        // A user who may not make exchanges may use one that an administrator has made.
        if (!await ExistsAsync(c => c.ExchangeDeclarePassiveAsync(_exchange, token), token).ConfigureAwait(false))
        {
            await using var maker = await _connection.CreateChannelAsync(cancellationToken: token).ConfigureAwait(false);
            await maker.ExchangeDeclareAsync(_exchange, ExchangeType.Topic, durable: true, cancellationToken: token).ConfigureAwait(false);
        }

        var confirmed = new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true);
        _kept = await _connection.CreateChannelAsync(confirmed, token).ConfigureAwait(false);
        _fleeting = await _connection.CreateChannelAsync(confirmed, token).ConfigureAwait(false);
    }

    private async Task<bool> ExistsAsync(Func<IChannel, Task> declarePassive, CancellationToken token)
    {
        await using var channel = await _connection.CreateChannelAsync(cancellationToken: token).ConfigureAwait(false);
        try
        {
            await declarePassive(channel).ConfigureAwait(false);
            return true;
        }
        catch (OperationInterruptedException e) when (e.ShutdownReason?.ReplyCode == Constants.NotFound)
        {
            return false;
        }
    }

    /// <summary>The server's own text in an exception of the library; null: there is none.</summary>
    private static string? Reason(Exception e) => e switch
    {
        AuthenticationFailureException => $"it refuses the user or the password ({e.Message})",
        PossibleAuthenticationFailureException => "it ended the connection at the login: is the user allowed to use this vhost?",
        OperationInterruptedException { ShutdownReason.ReplyText: { Length: > 0 } text } => text,
        PublishException => "it refused a message",
        BrokerUnreachableException { InnerException: AggregateException { InnerExceptions: [var first, ..] } } =>
            Reason(first) ?? Receiver.Reason(first),
        BrokerUnreachableException { InnerException: { } inner } => Reason(inner) ?? Receiver.Reason(inner),
        ConnectFailureException { InnerException: { } inner } => Receiver.Reason(inner),
        _ => null,
    };
}
