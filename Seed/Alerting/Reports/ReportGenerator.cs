using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>
/// Generates on-demand and scheduled reports, one at a time. Failed scheduled reports are retried, and the alerts actor tracks pending
/// reports across restarts.
/// </summary>
internal sealed class ReportGenerator : ReceiveActor, IWithTimers
{
    private const int MaxQueuedJobs = 20;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(1);

    private readonly ReportReader _reader;
    private readonly TimeProvider _clock;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Queue<Job> _queue = new();
    private ImmutableArray<TrafficQuota> _quotas = [];
    private bool _isBusy;

    public ReportGenerator(ReportSources sources)
    {
        _reader = new ReportReader(sources);
        _clock = sources.Clock;
        Receive<QuotasUpdated>(message => _quotas = message.Quotas);
        Receive<ReportQuery>(query =>
        {
            if (_queue.Count >= MaxQueuedJobs)
            {
                Sender.Tell(
                    new QueryRefused { Reason = QueryRefusal.TooLarge, Text = "too many pending report requests; try again in a minute" });
            }
            else
            {
                Enqueue(new Job(query, IsEmail: false, Sender));
            }
        });
        Receive<ComponentsQuery>(query => _reader.ReadAsync(query).PipeTo(
            Sender, Self, failure: e => ReadFailure.ToRefusal("failed to read component history", e)));
        Receive<GenerateReport>(request => Enqueue(new Job(request.Query, IsEmail: true, Sender)));
        Receive<Job>(Enqueue);
        Receive<JobResult>(OnJobCompleted);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void Enqueue(Job job)
    {
        _queue.Enqueue(job);
        ProcessNext();
    }

    private void ProcessNext()
    {
        if (_isBusy || !_queue.TryDequeue(out var job))
        {
            return;
        }

        _isBusy = true;
        if (!ReportPeriod.TryFindTimeZone(job.Query.Zone, _clock.LocalTimeZone, out var zone))
        {
            Reject(job, $"unknown time zone \"{job.Query.Zone}\"; expected a name such as Europe/Berlin");
        }
        else if (!ReportPeriod.TryParse(job.Query.Period, zone, out var period))
        {
            Reject(job, $"invalid period \"{job.Query.Period}\"; expected {ReportPeriod.FormatHint}");
        }
        else
        {
            _reader.ReadAsync(period, _quotas, new ScopeMatcher(job.Query.Scope)).PipeTo(
                Self,
                Self,
                report => new JobResult(job, report),
                e => new JobResult(job, ReadFailure.ToRefusal("failed to generate the report", e)));
        }

        void Reject(Job rejectedJob, string text) =>
            Self.Tell(new JobResult(rejectedJob, new QueryRefused { Reason = QueryRefusal.BadRange, Text = text }));
    }

    private void OnJobCompleted(JobResult result)
    {
        _isBusy = false;
        if (!result.Job.IsEmail)
        {
            result.Job.ReplyTo.Tell(result.Response);
        }
        else if (result.Response is ReportResponse report)
        {
            var rendered = ReportRenderer.RenderEmail(report, _clock.LocalTimeZone, result.Job.Query.DecimalComma);
            result.Job.ReplyTo.Tell(new ReportGenerated(result.Job.Query, rendered));
        }
        else
        {
            var error = (result.Response as QueryRefused)?.Text;
            _log.Warning("Failed to generate the report for {Period}; retrying in one minute: {Error}", result.Job.Query.Period, error);
            Timers.StartSingleTimer(result.Job.Query, result.Job, RetryDelay);
        }

        ProcessNext();
    }

    /// <param name="IsEmail">True for a scheduled report, or false for an on-demand report.</param>
    private sealed record Job(ReportQuery Query, bool IsEmail, IActorRef ReplyTo);

    private sealed record JobResult(Job Job, IMessage Response);
}
