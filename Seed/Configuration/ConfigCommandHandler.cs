using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Notifications.Channels;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Adds and removes maintenance schedules, and tests receivers. Methods block the calling thread.</summary>
internal sealed class ConfigCommandHandler(
    ConfigService service,
    ReceiverRequestHandler receivers,
    IConfigSource config,
    AlertingConfigService files,
    string rulesFile,
    string seedName,
    ChannelDependencies channels,
    Func<string> getExternalUrl,
    Random random)
{
    /// <summary>Shorter than the request timeout, so that the result can identify a recipient whose SMTP session stalls.</summary>
    private static readonly TimeSpan TestStepTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();

    public CommandSucceeded Save(SaveMaintenance request, Caller caller)
    {
        if (request.Maintenance.Length == 0)
        {
            return RemoveMaintenance(request, caller);
        }

        const string Kind = RulesDocument.MaintenanceKey;
        if (service.Find(Kind, request.Name) is { Source: ConfigItemSource.Store })
        {
            throw new ConfigError(QueryRefusal.Conflict, $"{Kind}/{request.Name} already exists; choose a different name");
        }

        var put = new PutConfig
        {
            Kind = Kind,
            Name = request.Name,
            Body = request.Maintenance,
            Precondition = new ConfigPrecondition { IfNoneMatch = { "*" } },
        };
        var result = service.Put(put, caller);
        var nowMs = channels.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var window = RuleSetReader.ReadMaintenance(request.Name, HoconReader.Read(result.Item.Body, request.Name))
            .ToProto(nowMs, subjects: []);
        var next = window.FromMs == 0 ? ", but the schedule has no upcoming window"
            : window.FromMs <= nowMs ? $"; the current window ends at {TimestampFormat.Format(window.ToMs)} UTC"
            : $"; the next window is from {TimestampFormat.Format(window.FromMs)} to {TimestampFormat.Format(window.ToMs)} UTC";
        var warnings = string.Concat(result.Warnings.Select(warning => $". Warning: {warning}"));
        return new CommandSucceeded { Text = $"Added maintenance {request.Name}{next}{warnings}" };
    }

    /// <param name="onTested">Receives the recipients that were reached, unless the test used settings that are not saved.</param>
    public async Task<IMessage> TestAsync(TestReceiver request, Caller caller, Action<ReceiverTested> onTested)
    {
        var saved = request.Receiver.Length > 0 ? null : service.Find(RulesDocument.ReceiversKey, request.Name);
        var receiver = request.Receiver.Length > 0
            ? ReceiverSet.ReadStored(
                request.Name, service.Preview(RulesDocument.ReceiversKey, request.Name, request.Receiver, caller), channels)
            : files.ReadReceiver(request.Name);
        if (receiver.Channel is EmailChannel email)
        {
            // Shorten the 5-minute RFC 5321 timeouts because a user is waiting. Postfix can delay its greeting by up to 6 seconds.
            var stepTimeout = email.StepTimeout < TestStepTimeout ? email.StepTimeout : TestStepTimeout;
            receiver = receiver with { Channel = email with { GreetingTimeout = TimeSpan.FromSeconds(15), StepTimeout = stepTimeout } };
        }

        Notification notification;
        lock (_lock)
        {
            notification = TestNotificationFactory.Create(request.Name, seedName, channels.Clock, random, getExternalUrl());
        }

        var summary = await receiver.TrySendToAllAsync(notification, channels).ConfigureAwait(false);
        if (saved is not null)
        {
            var error = summary.IsDelivered ? null : summary.FormatFailure(hideResponses: true);
            receivers.RecordTest(saved, channels.Clock.GetUtcNow().ToUnixTimeMilliseconds(), error);
        }

        if (request.Receiver.Length == 0)
        {
            var reached = summary.Results.Where(result => result.IsDelivered).Select(result => result.Recipient);
            onTested(new ReceiverTested { Receiver = request.Name, Recipients = { reached } });
        }

        if (summary.IsDelivered)
        {
            return new CommandSucceeded
            {
                Text = $"Test notification {summary.SuccessWord}: {receiver.Channel.Destination}{summary.FormatDetails()}",
            };
        }

        var detail = $"({receiver.Channel.PublicDestination}): {summary.FormatFailure(hideResponses: true)}";
        var suggestion = request.Receiver.Length > 0 ? summary.Suggestion : null;
        throw new UserError($"test notification failed {detail}")
        {
            Field = suggestion?.Key ?? "",
            Detail = suggestion is null ? detail : $"failed the test: {suggestion.Problem}, select \"{GetChoiceLabel(suggestion)}\"",
        };
    }

    private static string GetChoiceLabel(SettingSuggestion suggestion) => ChannelCatalog.Types.Values
        .SelectMany(type => type.Fields)
        .Where(field => field.Key == suggestion.Key)
        .SelectMany(field => field.Choices)
        .First(choice => choice.Value == suggestion.Value).Label;

    private CommandSucceeded RemoveMaintenance(SaveMaintenance request, Caller caller)
    {
        const string Kind = RulesDocument.MaintenanceKey;
        var isInFile = service.Find(Kind, request.Name) is { Source: ConfigItemSource.File };
        if (!isInFile || config.Current.Find(Kind, request.Name) is not null)
        {
            service.Delete(new DeleteConfig { Kind = Kind, Name = request.Name }, caller);
        }

        if (isInFile)
        {
            var time = channels.Clock.GetUtcNow().ToString("yyyy-MM-dd HH:mm'Z'", CultureInfo.InvariantCulture);
            lock (_lock)
            {
                new RulesFileWriter(rulesFile, channels.GetEnvironmentVariable, channels, config)
                    .Remove(Kind, request.Name, $"{time}, removed by {request.User}");
            }
        }

        return new CommandSucceeded
        {
            Text = $"Removed recurring maintenance {request.Name}. An active window suppresses alerts until it ends. "
                + "Run `clustermonitor maintenance list` to list the affected nodes, or `clustermonitor maintenance end NODES` to end it",
        };
    }
}
