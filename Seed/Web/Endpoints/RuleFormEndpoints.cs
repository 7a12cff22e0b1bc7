using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoints that compute derived values for the rule form. Results depend only on the query parameters.</summary>
internal static class RuleFormEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Get(
            Permission.Read,
            "/rule-form/metric",
            "Suggest the threshold and duration of a rule on a metric",
            request => Task.FromResult(
                RuleSuggestion.Create(request.GetQueryValue("name"), GetValue(request), request.GetQueryValue("unit"))),
            ("name", "The name of the metric"),
            ("value", "The current metric value. Omit if unknown"),
            ("unit", "The unit of the metric"));
        routes.Get(
            Permission.Read,
            "/rule-form/duration",
            "Suggest the duration of a rule that has no window",
            _ => Task.FromResult(new SuggestionDto(RuleSuggestion.Duration)));
        routes.Get(
            Permission.Read,
            "/rule-form/name",
            "Suggest the name of a rule",
            request => Task.FromResult(new SuggestionDto(RuleSuggestion.SuggestName(
                request.GetQueryValue("type"),
                request.GetQueryValue("subject"),
                request.GetQueryValue("comparison"),
                request.GetQueryValue("threshold"),
                request.GetQueryValue("title")))),
            ("type", "The key that selects the type of the rule, such as metric"),
            ("subject", "The value of that key"),
            ("comparison", "The key of the threshold, such as above"),
            ("threshold", "The threshold"),
            ("title", "The title of the chart or template that a query comes from"));
        routes.Get(
            Permission.Read,
            "/rule-form/clear",
            "Get the clear threshold that a rule inherits when its threshold changes",
            request => Task.FromResult(new SuggestionDto(ClearThresholdText.Derive(
                request.GetQueryValue("threshold"), request.GetQueryValue("clear"), request.GetQueryValue("new-threshold")))),
            ("threshold", "The inherited threshold, such as 90%"),
            ("clear", "The inherited clear threshold, such as 87%"),
            ("new-threshold", "The threshold that overrides the inherited threshold"));
        routes.Get(
            Permission.Read,
            "/rule-form/error-ratio",
            "Get a query that divides failed requests by all requests",
            request => Task.FromResult(
                new SuggestionDto(ErrorRatio.CreateQuery(request.GetQueryValue("requests"), request.GetQueryValue("errors")))),
            ("requests", "The total request counter"),
            ("errors", "The failed request counter, or a label matcher such as status=5*"));
    }

    private static double GetValue(ApiRequest request) => request.GetQueryValue("value") switch
    {
        "" => double.NaN,
        var text when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            && double.IsFinite(2 * value) => value,
        _ => throw new UsageError("\"value\" must be a number"),
    };
}
