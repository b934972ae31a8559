mq-console(7)

# NAME

mq-console - the web console

# DESCRIPTION

A broker with *http.api.enable=true* serves the console under /console/ on *http.listen*, such as http://127.0.0.1:9644/console/. The console uses the logins and permissions of *mq-api*(7). Each dialog shows the *mq* command that does the same.

Every screen shows the setting *cluster.name* of that broker, or else the cluster ID.

# SCREENS

*Overview*
	The main figures, and the findings of *mq explain*.

*Topics, Groups*
	Sorting covers all pages. The lag of a topic is that of the group which is furthest behind on it. Records that are both on disk and in tiered storage count in both sizes.

	A group's *Progress* reads "Keeps up" if it is less than a minute behind, and either its lag is at most 10 seconds of its work or it consumes within 10 % of the produce rate.

*Heat map*
	The 20 busiest partitions. The scale ends at the highest rate, but no lower than 25 times the rate of the median row, and no lower than 100 kB/s or 1,000 records/s. Even traffic is therefore green.

*Messages*
	This tab of a topic filters by key, header, value and JSON field. A field is written as for *mq consume --jq-lite*: .user.id=7. The filters apply to pages, searches and the live tail. A field filter stops with an error at a value of over 4 MiB.

	*Export* saves the listed records uncut, as the lines of *mq consume -J*. *Send again* produces the key, value and headers of an opened record to any topic.

*Brokers*
	Plans, starts, follows and cancels reassignments.

*Resources*
	The use, limit, steady growth and largest holders of each resource, on the brokers that run short of it, or else on the fullest one. Each broker has its own table as a tab.

*Links*
	The lag, time left and problems of each link of *mq-migration*(7), its groups, and what it does not copy. It releases groups and deletes links. To create a link or promote topics, use *mq link*.

*Silences*
	Lists, adds and ends the silences of *mq-explain*(7). An opened finding has a button for that too.

*Clients*
	The connections, the subscriptions of *mq-telemetry*(7), and the findings and metrics of each client.

# UNKNOWN FACTS

A dash is a value that is unknown, or that the user may not see. A broker that does not answer is shown as unknown until the controller fences it, and so are the partitions that it leads. While the console's broker reaches no controller quorum, the states of all brokers, leaders and replicas are unknown.

# KEYS

Ctrl-K jumps to a topic, a group or a screen. / goes to the filter of a list. Escape closes a dialog.

# SEE ALSO

*mq-api*(7), *mq-explain*(7), *mq-telemetry*(7)
