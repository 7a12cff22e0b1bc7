using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Notify.Sending;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Reports;

/// <summary>
/// Makes reports, for who asks and for mails, one at a time. A mail's that can't be made now is tried again: alerts know that it is due,
/// also after a restart.
/// </summary>
internal sealed class ReportGenerator : ReceiveActor, IWithTimers
{
    private const int MostWaiting = 20;
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    private readonly ReportReader _reader;
    private readonly TimeProvider _clock;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Queue<Job> _waiting = new();
    private ImmutableArray<TrafficQuota> _quotas = [];
    private bool _isBusy;

    public ReportGenerator(ReportSources sources)
    {
        _reader = new ReportReader(sources);
        _clock = sources.Clock;
        Receive<QuotasKnown>(known => _quotas = known.Quotas);
        Receive<ReportQuery>(query =>
        {
            if (_waiting.Count >= MostWaiting)
            {
                Sender.Tell(new QueryRefused { Reason = QueryRefusal.TooLarge, Text = "others wait for reports: try again in a minute" });
            }
            else
            {
                Add(new Job(query, null, Sender));
            }
        });
        Receive<ServicesQuery>(query => _reader.ReadAsync(query).PipeTo(
            Sender, Self, failure: e => RefusalOf(e, "the past of services can't be read")));
        Receive<GenerateReport>(wanted =>
        {
            if (!_waiting.Any(j => j.Mail?.Notification.Key == wanted.Notification.Key))
            {
                Add(new Job(wanted.Report, wanted, Sender));
            }
        });
        Receive<Job>(Add);
        Receive<Made>(Take);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void Add(Job job)
    {
        _waiting.Enqueue(job);
        Next();
    }

    private void Next()
    {
        if (_isBusy || !_waiting.TryDequeue(out var job))
        {
            return;
        }

        _isBusy = true;
        if (!ReportPeriod.TryZone(job.Query.Zone, _clock.LocalTimeZone, out var zone))
        {
            Refuse(job, $"there is no time zone \"{job.Query.Zone}\"; write one such as Europe/Berlin");
        }
        else if (!ReportPeriod.TryParse(job.Query.Period, zone, out var period))
        {
            Refuse(job, $"\"{job.Query.Period}\" is no period; write {ReportPeriod.Hint}");
        }
        else
        {
            _reader.ReadAsync(period, _quotas).PipeTo(
                Self,
                Self,
                answer => new Made(job, answer),
                e => new Made(job, RefusalOf(e, "the report can't be made")));
        }

        void Refuse(Job refused, string text) =>
            Self.Tell(new Made(refused, new QueryRefused { Reason = QueryRefusal.BadRange, Text = text }));
    }

    private static QueryRefused RefusalOf(Exception e, string text) =>
        (e as QueryRefusedException)?.Refusal ?? new QueryRefused { Text = $"{text}: {e.Message}" };

    private void Take(Made made)
    {
        _isBusy = false;
        if (made.For.Mail is not { } wanted)
        {
            made.For.Asker.Tell(made.Answer);
        }
        else if (made.Answer is ReportAnswer answer)
        {
            var written = ReportMail.Write(answer, _clock.LocalTimeZone, made.For.Query.DecimalComma);
            made.For.Asker.Tell(new SendNotification(wanted.Notification with { Report = written }));
        }
        else
        {
            var why = (made.Answer as QueryRefused)?.Text;
            _log.Warning("The report {Key} can't be made now, and is tried again each minute: {Why}", wanted.Notification.Key, why);
            Timers.StartSingleTimer(wanted.Notification.Key, made.For, Pause);
        }

        Next();
    }

    /// <param name="Mail">The notification that it is for; null: somebody asked.</param>
    private sealed record Job(ReportQuery Query, GenerateReport? Mail, IActorRef Asker);

    private sealed record Made(Job For, IMessage Answer);
}
